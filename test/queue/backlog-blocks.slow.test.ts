// Rule: what a take reads does not grow with the backlog of a key in hand, not even beside an old writing transaction.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import { openSlots } from "../../src/store/queue/slots.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, until } from "../relay/support.ts";
import { TestRoute } from "../support/route.ts";

type Kind = "effects" | "messages" | "messages of a route";

interface Explained {
  readonly "QUERY PLAN": readonly { readonly Plan: Readonly<Record<string, number>> }[];
}

/** Resolves with the blocks that a top-up reads to find one new row behind the backlog. */
async function blocksBehind(t: TestContext, kind: Kind, backlog: number): Promise<number> {
  const { store, pool, commit, outbox } = await testOutbox(t);
  const queue = kind === "effects" ? ">there" : "accounting";
  const inbox = new TestRoute({ store, consumer: "accounting", route: "orders" });
  async function add(tenant: string, count: number): Promise<unknown> {
    const rows = Array.from({ length: count }, () => ({ id: randomUUID(), tenant, key: "shared" }));
    if (kind === "effects")
      return commit((tx) =>
        outbox.sendAll(
          tx,
          rows.map((row) => effect(row.id, row)),
        ),
      );
    return inbox.accept(rows.map((row) => ({ ...row, producer: "shop", payload: "{}" })));
  }
  await openSlots(store, [queue]);
  for (let left = backlog; left > 0; left -= 500) await add("busy", 500);
  await pool.query("select unpack($1, 100000)", [queue]);
  await pool.query("analyze waiting");

  // An application's long job, which has written but has not used the inbox.
  const job = await pool.connect();
  await job.query("begin; select pg_current_xact_id()");
  const client = await pool.connect();
  try {
    const sources = kind === "messages of a route" ? "'{orders}'" : "null";
    const start = `'${queue}', '${randomUUID()}', 600000, 16, 20, 1000000, '{}', '{}', ${sources}, 20, false`;
    const { rows } = await client.query<{ slot: number; token: string; position: string }>(
      `select * from take_spread_more(${start}, '{}', '{}', 0, '{}', '{}', '{}', null, null)`,
    );
    const { slot, token } = rows[0]!;
    const hand = rows.map(({ position }) => position).join();
    let number = 0;
    const topUp = (): string =>
      `select * from take_spread_more(${start}, '{${slot}}', '{${token}}', ${++number}, '{${hand}}', '{${slot}}', array['busy' || chr(1) || 'shared'], null, null)`;
    await until(async () => {
      await client.query(topUp());
      return (await client.query("select from slot where passed_to > (select max(position) from waiting)"))
        .rowCount;
    });
    await add("other", 1);
    // The first calls also read the catalog. So does a later one, if the DDL of other tests has emptied the session's caches.
    const blocks: number[] = [];
    for (let calls = 0; calls < 12; calls++) {
      const explained = await client.query<Explained>(`explain (analyze, buffers, format json) ${topUp()}`);
      const { Plan: plan } = explained.rows[0]!["QUERY PLAN"][0]!;
      assert.equal(plan["Actual Rows"], 1);
      blocks.push(plan["Shared Hit Blocks"]! + plan["Shared Read Blocks"]!);
    }
    // After five calls, PostgreSQL may change to a generic plan.
    return Math.min(...blocks.slice(8));
  } finally {
    client.release();
    job.release(true);
  }
}

for (const kind of ["effects", "messages", "messages of a route"] as const)
  test(`with 50,000 ${kind} behind one key, a take reads at most twice the blocks that it reads with 500`, async (t) => {
    const [few, many] = [await blocksBehind(t, kind, 500), await blocksBehind(t, kind, 50_000)];
    assert.ok(many <= 2 * few, `${many} blocks against ${few}`);
    t.diagnostic(`${many} blocks against ${few}`);
  });
