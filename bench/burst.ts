import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { createInbox, createOutbox, migrate, postgres, sent } from "../src/index.ts";
import { createRelay } from "../src/relay.ts";
import type { Store } from "../src/store/store.ts";
import { progress } from "./by-turns.ts";
import { benchServer, freshSchema, median } from "./setup.ts";

export interface BurstOptions {
  readonly quick: boolean;
  /** `effects`, `messages`, or both. */
  readonly only: readonly string[] | undefined;
  /** Lets Citus distribute the schema. */
  readonly citus: boolean;
}

/** A queue with a running worker or relay. */
interface Queue {
  add(tx: pg.PoolClient, ids: readonly string[]): Promise<unknown>;
  stop(): Promise<unknown>;
}

/** Each kind starts its worker or relay, which calls `onDone` for each item. */
const kinds: Readonly<Record<string, (store: Store, onDone: () => void) => Promise<Queue>>> = {
  async effects(store, onDone) {
    const relay = createRelay({ store, destinations: { mail: () => (onDone(), sent()) } });
    await relay.start();
    const outbox = createOutbox({ store, producer: "newsletter" });
    const effect = (id: string) => ({ destination: "mail", id, json: {} });
    return { add: (tx, ids) => outbox.sendAll(tx, ids.map(effect)), stop: () => relay.stop() };
  },
  async messages(store, onDone) {
    // It would warn of a handler that writes nothing.
    const logger = { debug() {}, info() {}, warn() {}, error: console.error };
    const inbox = createInbox({ store, consumer: "billing", transactions: "shared", logger });
    const run = inbox.work(onDone);
    const message = (id: string) => ({ producer: "shop", id, payload: "{}" });
    return { add: (tx, ids) => inbox.acceptInTransaction(tx, ids.map(message)), stop: () => run.stop() };
  },
};

const tables = ["waiting", "message", "effect", "effect_bundle", "attempt", "parked_key"];

/** A burst that has not drained by then counts with the rate that it has reached. */
const longestMs = 120_000;

/** `npm run bench -- burst [--only effects|messages] [--citus] [--quick]`: how fast a burst drains if the statistics say that the queue is empty. */
export async function benchBurst({ quick, only, citus }: BurstOptions): Promise<void> {
  const server = await benchServer();
  try {
    for (const kind of only ?? Object.keys(kinds)) {
      if (!(kind in kinds)) throw new Error(`--only takes effects or messages; got ${kind}.`);
      const pairs: (readonly [number, number])[] = [];
      for (let round = 0; round < (quick ? 1 : 3); round++) {
        progress(`${kind}, round ${round + 1}`);
        const rate = (analyzes: boolean) => drain({ url: server.url, kind, citus, analyzes, size: 50_000 });
        const [first, second] = [await rate(round % 2 === 1), await rate(round % 2 === 0)];
        pairs.push(round % 2 === 0 ? [first, second] : [second, first]);
      }
      progress("");
      const [quiet, analyzed] = [0, 1].map((side) => Math.round(median(pairs.map((pair) => pair[side]!))));
      const ratios = pairs.map(([a, b]) => a / b);
      const [ratio, lowest, highest] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((one) =>
        one.toFixed(2),
      );
      console.log(
        `${kind}: ${quiet}/s after a quiet time, ${analyzed}/s after analyze. Ratio ${ratio} (${lowest} to ${highest})`,
      );
    }
  } finally {
    await server.stop();
  }
}

interface Job {
  readonly url: string;
  readonly kind: string;
  readonly citus: boolean;
  /** Whether the tables are analyzed with the burst in them. */
  readonly analyzes: boolean;
  readonly size: number;
}

/** Resolves with the items a second, from the commit of the burst until the last one is done. */
async function drain({ url, kind, citus, analyzes, size }: Job): Promise<number> {
  const { schema, drop } = await freshSchema(url, 1);
  const pool = new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 });
  const named = tables.map((table) => `${schema}.${table}`);
  let [added, done] = [0, 0];
  let queue: Queue | undefined;

  async function add(count: number, last = "select"): Promise<void> {
    const tx = await pool.connect();
    try {
      await tx.query("begin");
      for (let left = count; left > 0; left -= 5_000)
        await queue!.add(
          tx,
          Array.from({ length: Math.min(left, 5_000) }, () => String(added++)),
        );
      await tx.query(last);
      await tx.query("commit");
    } finally {
      tx.release();
    }
  }
  async function drained(): Promise<void> {
    for (const end = performance.now() + longestMs; done < added && performance.now() < end;) await sleep(5);
  }
  async function quietTime(length: number): Promise<void> {
    for (let i = 0; i < length; i++) await add(1).then(drained);
  }

  try {
    await migrate(pool, { schema });
    // Autovacuum would end the difference between the two sides at some moment.
    for (const table of named) await pool.query(`alter table ${table} set (autovacuum_enabled = false)`);
    if (citus) await pool.query("select citus_schema_distribute($1)", [schema]);
    queue = await kinds[kind]!(postgres(pool, { schema }), () => void done++);
    await quietTime(3);
    await sleep(200);
    await pool.query(`vacuum analyze ${named.join()}`);
    await quietTime(20);
    const before = done;
    // A worker finds the messages of a transaction that took over two seconds only when it next searches whole slots, once a minute.
    const searchNow = kind === "messages" ? `update ${schema}.slot set whole_at = '-infinity'` : "select";
    await add(size, analyzes ? `analyze ${named.join()}; ${searchNow}` : searchNow);
    const startedAt = performance.now();
    await drained();
    return (1_000 * (done - before)) / (performance.now() - startedAt);
  } finally {
    await queue?.stop();
    await pool.end();
    await drop();
  }
}
