import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { z } from "zod";
import { again, createAdmin, defineConsumer, effectResult, sent, sql } from "../../src/index.ts";
import { createTestKit } from "../../src/testing.ts";
import { keepLog } from "../support/log.ts";
import { testUrl } from "../support/postgres.ts";

const declared = defineConsumer({
  name: "money",
  pool: (url: string) => new pg.Pool({ connectionString: url, max: 4 }),
  logger: keepLog().logger,
  routes: {
    payouts: {
      async handler({ id, type }, { outbox }) {
        if (type === "cancel") await outbox.cancel({ destination: "provider", id: "withdrawn" });
        else outbox.send({ destination: "provider", id, json: {}, lifetimeMs: 600_000 });
      },
    },
    settled: {
      validate: effectResult(z.object({ id: z.string() })),
      handler: ({ data }) =>
        sql`insert into fate values (${`${data.id}: ${data.outcome === "sent" ? data.result.id : data.outcome}`})`,
    },
  },
  destinations: {
    provider: {
      resultRoute: "settled",
      deliver: ({ id }) => (id === "paid" ? sent({ id: "po_1" }) : again("busy", { afterMs: 3_600_000 })),
    },
  },
});

test("drain and advance bring each effect's fate to its route, also after a reset", async (t) => {
  const kit = await createTestKit({
    url: await testUrl(),
    prepare: (db) => db.query("create table fate (text text)"),
  });
  t.after(kit.close);
  const money = await kit.use(declared);
  const fates = async () =>
    (await kit.pool.query<{ text: string }>("select text from fate order by 1")).rows.map(({ text }) => text);
  const payouts = money.route("payouts");
  for (let round = 0; round < 2; round++) {
    for (const id of ["paid", "withdrawn"]) await payouts.process({ producer: "web", id, json: {} });
    await payouts.process({ producer: "web", id: "stop", type: "cancel", json: {} });
    await kit.drain({ relay: money });
    assert.deepEqual(await fates(), ["paid: po_1", "withdrawn: cancelled"]);
    await payouts.process({ producer: "web", id: "late", json: {} });
    await kit.advance("2h", { relay: money });
    assert.deepEqual(await fates(), ["late: expired", "paid: po_1", "withdrawn: cancelled"]);
    await kit.reset();
  }
});

test("a refused connection in deliver does not prove that the provider has not paid", async (t) => {
  const kit = await createTestKit({
    url: await testUrl(),
    prepare: (db) => db.query("create table fate (text text)"),
  });
  t.after(kit.close);
  const error = Object.assign(new Error("the client's second try"), { code: "ECONNREFUSED" });
  const money = await kit.use(declared.with({ destinations: { provider: () => Promise.reject(error) } }));
  await money.route("payouts").process({ producer: "web", id: "paid", json: {} });
  await kit.advance("20m", { relay: money });
  assert.deepEqual((await kit.pool.query("select text from fate")).rows, []);
  const entries = await createAdmin({ store: await money.store() }).listQuarantine();
  assert.deepEqual(
    entries.map(({ code }) => code),
    ["destination-unclear"],
  );
});
