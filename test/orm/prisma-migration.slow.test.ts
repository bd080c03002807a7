import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { PrismaPg } from "@prisma/adapter-pg";
import { postgres, quarantine, sql, type HandlerContext } from "../../src/index.ts";
import { message, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { prismaClient, type TestPrismaTransaction } from "./prisma-client.ts";

type Booking = (amount: string, db: TestPrismaTransaction, tx: HandlerContext["tx"]) => unknown;

const insert = "insert into price values ($1)";
const awaits = (amount: string, db: TestPrismaTransaction) => db.$queryRawUnsafe(insert, amount);

/** An inbox that has booked three times on Prisma's only connection. */
async function warmedUp(t: TestContext, book: Booking) {
  const { url, pool, schema, inboxWith } = await testInbox(t);
  await pool.query("create table price (amount real)");
  const orm = await prismaClient(
    new PrismaPg({ connectionString: url, max: 1, options: `-c search_path=${schema}` }),
  );
  onTestEnd(t, () => orm.$disconnect());
  const inbox = inboxWith({ orm, store: postgres(pool, { schema }) });
  const handler = ({ id }: { id: string }, { db, tx }: HandlerContext) => book(id, db as never, tx);
  for (const amount of ["1", "2", "3"])
    assert.equal((await inbox.process(message(amount), handler)).outcome, "applied");
  const prepared = await orm.$queryRawUnsafe(
    "select name from pg_prepared_statements where statement like 'insert into price%'",
  );
  return { inbox, handler, pool, prepared: prepared.length };
}

const bookings: Record<string, Booking> = {
  "awaits its statement": awaits,
  "reads the new row": (amount, db) => db.$queryRawUnsafe(`${insert} returning *`, amount),
  "ignores errors": (amount, db) => awaits(amount, db).catch(() => undefined),
  "quarantines on errors": (amount, db) => awaits(amount, db).catch(() => quarantine("not booked")),
  "uses tx": (amount, _, tx) => tx.query(insert, [amount]),
  "returns its statement": (amount) => sql`insert into price values (${amount})`,
};

for (const [style, book] of Object.entries(bookings)) {
  test(`Prisma: after a change of a column's type, a handler that ${style} stores the exact amount once`, async (t) => {
    const { inbox, handler, pool, prepared } = await warmedUp(t, book);
    assert.equal(prepared, 0);
    await pool.query("truncate price; alter table price alter amount type numeric(14, 2)");
    const { outcome, error } = await inbox.process(message("1234567.89"), handler);
    assert.equal(outcome, "applied", String(error));
    assert.deepEqual((await pool.query("select amount from price")).rows, [{ amount: "1234567.89" }]);
  });
}

test("Prisma: a dry run works after a change of a column's type", async (t) => {
  const { inbox, handler, pool } = await warmedUp(t, awaits);
  await pool.query("alter table price alter amount type numeric(14, 2)");
  assert.equal((await inbox.dryRun(message("4"), handler)).answer.kind, "done");
});
