import assert from "node:assert/strict";
import { test } from "node:test";
import { drizzle } from "drizzle-orm/node-postgres";
import { defineConsumer } from "../../src/index.ts";
import { message, shop } from "./support.ts";

test("a handler that writes through the application's own ORM client is refused", async (t) => {
  const { options, pool, closing, bookings } = await shop(t);
  const appDb = drizzle(pool);
  const book = "insert into public.booking (entry) values ('paid')";
  const consumer = closing(
    defineConsumer({
      ...options,
      pool,
      orm: () => appDb,
      routes: {
        careless: { handler: async () => void (await appDb.execute(book)) },
        careful: { handler: async (_, { db }) => void (await db.execute(book)) },
      },
    }),
  );
  assert.equal((await consumer.route("careless").process(message("a"))).outcome, "rejected");
  assert.deepEqual(await bookings(), []);
  assert.equal((await consumer.route("careful").process(message("b"))).outcome, "applied");
  assert.deepEqual(await bookings(), ["paid"]);
});
