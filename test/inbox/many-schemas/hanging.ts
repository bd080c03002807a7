import assert from "node:assert/strict";
import type pg from "pg";
import { postgres, sent } from "../../../src/index.ts";
import { createRelay } from "../../../src/relay/create-relay.ts";
import { query } from "../../../src/store/connection.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { inTime, until } from "../../support/wait.ts";
import { memoryBroker, payment, sumOf } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

export interface Hang {
  /** The pool of the consumer and the relay. */
  readonly pool: pg.Pool;
  readonly healthy: string;
  /** These get messages. */
  readonly busy: readonly [string, ...string[]];
  /** These hang too, and get none. */
  readonly idle: readonly string[];
  /** Makes them hang. Resolves with what ends that. */
  readonly hang: () => Promise<() => Promise<void> | void>;
}

/** Fills the pool with statements that hang. Asserts that the healthy tenant goes on, that health names the others, and that nothing is lost. */
export async function survivesHang(t: Scope, { pool, healthy, busy, idle, hang }: Hang): Promise<void> {
  const { logger } = keepLog();
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const broker = memoryBroker();
  const run = new TestRoute({ store, consumer: "accounting", logger }).run(
    broker.source,
    async ({ tenant, id }, { tx, outbox }) => {
      await tx.query("update account set balance = balance + 1 where id = 'a0'");
      outbox.send({ destination: "mail", payload: `${tenant} ${id}` });
    },
  );
  onTestEnd(t, async () => void (await run.stop()));
  const mailed = new Set<string | null>();
  const relay = createRelay({
    producer: "accounting",
    store,
    logger,
    destinations: { mail: (one) => (mailed.add(one.text()), sent()) },
  });
  await relay.start();
  onTestEnd(t, () => relay.stop());
  const tenants = [...busy, healthy];
  broker.send(tenants.map((tenant) => payment(tenant, "before")));
  await until(() => mailed.size === tenants.length);

  const resume = await hang();
  onTestEnd(t, resume);
  // Like the counts and the look for a pause, these have no time limit.
  const unlimited = Array.from({ length: 2 * pool.options.max }, () =>
    query(store.storeOf(`tenant_${busy[0]}`), "select from inbox.tally"),
  );
  broker.send(tenants.map((tenant) => payment(tenant, "during")));
  const ends = await inTime("the statements end", Promise.allSettled(unlimited));
  assert.deepEqual(new Set(ends.map(({ status }) => status)), new Set(["rejected"]));
  await until(() => mailed.has(`${healthy} during`) && broker.left() === 0);
  const away = [...busy, ...idle].map((tenant) => `tenant_${tenant}`);
  await until(
    async () => (await run.health()).schemas ?? {},
    (schemas) => away.every((one) => schemas[one] === "store-away") && !(`tenant_${healthy}` in schemas),
  );
  await until(() => /does not answer/.test(relay.health()["mail"]!.lastError ?? ""));

  await resume();
  await until(() => mailed.size === 2 * tenants.length);
  for (const tenant of tenants) assert.equal(await sumOf(pool, tenant), 2);
  await until(async () => Object.keys((await run.health()).schemas ?? {}).length === 0);
  await until(() => relay.health()["mail"]!.state === "open");
}
