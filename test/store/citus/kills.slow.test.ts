import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import type { MessageHandler } from "../../../src/inbox/handler.ts";
import type { Delivery, Source } from "../../../src/inbox/source.ts";
import { createMessage } from "../../../src/message/create-message.ts";
import { postgres } from "../../../src/store/postgres.ts";
import { testPool } from "../../support/postgres.ts";
import { testRandom } from "../../support/seed.ts";
import { until } from "../../support/wait.ts";
import { citusUrl as url, openPlace } from "./place.ts";

const kills = Number(process.env["CITUS_KILLS"] ?? 0);
const random = testRandom();

/** A broker that makes payments while `open` is true, 16 at a time. It delivers each until it is acknowledged, and one in ten once more. */
class Payments {
  open = true;
  made = 0;
  acknowledged = 0;
  readonly #ready: Delivery[] = [];
  #unsettled = 0;

  get drained(): boolean {
    return this.#unsettled === 0;
  }

  source(): Source {
    let reading = Promise.resolve();
    let stopped = false;
    return {
      name: "payments",
      start: async (intake) => {
        reading = (async () => {
          for (; !stopped; await sleep(5)) await intake.deliver(this.#take());
        })();
      },
      settle: async (settlements) => {
        for (const [delivery, { kind }] of settlements) {
          if (kind !== "ack" || random.chance(0.1)) this.#ready.push({ ...delivery, redelivered: true });
          else [this.#unsettled, this.acknowledged] = [this.#unsettled - 1, this.acknowledged + 1];
        }
      },
      stop: () => {
        stopped = true;
        return reading;
      },
      close: async () => undefined,
    };
  }

  #take(): readonly Delivery[] {
    for (; this.open && this.#unsettled < 16; this.#unsettled++) {
      const id = ++this.made;
      const received = createMessage({
        producer: "shop",
        id: String(id),
        key: String(id % 50),
        payload: "{}",
      });
      this.#ready.push({ received, redelivered: false });
    }
    return this.#ready.splice(0, 4);
  }
}

async function ask(server: string, sql: string): Promise<pg.QueryResult> {
  const client = new pg.Client(server).on("error", () => undefined);
  await client.connect();
  return client.query(sql).finally(() => client.end());
}

/** Kills one process of the server. PostgreSQL then ends all others at once, and recovers from its log as after a power cut. */
async function crash(server: string): Promise<void> {
  await assert.rejects(ask(server, "copy (select 1) to program 'kill -9 $PPID'"), /terminated|ECONNRESET/);
  await sleep(100);
  await until(() => ask(server, "select 1").then(Boolean, () => false));
}

const skip = !(kills > 0 && url !== "") && "it crashes the servers of CITUS_URL, and needs CITUS_KILLS";

test(
  "payments to distributed tables are booked once, although all servers crash",
  { skip, timeout: 3_600_000 },
  async (t) => {
    const { pool, schema, column, inboxWith } = await openPlace(t, { url, distributed: "accounts" });
    // No unique key, so that a second commit can be seen.
    await pool.query("create table booking (account int, payment int)");
    await pool.query("select create_distributed_table('booking', 'account', colocate_with => 'account')");
    await pool.query(
      "insert into account select id, 0 from generate_series(0, 49) id on conflict do nothing",
    );
    const hosts = await column("select nodename || ':' || nodeport from pg_dist_node where groupid <> 0");
    const workers = hosts.map((host) => Object.assign(new URL(url), { host }).href);

    const failedOnce = new Set<string>();
    const book: MessageHandler = async ({ id, key }, { tx }) => {
      await tx.query(`insert into ${schema}.booking values ($1, $2)`, [key, id]);
      await tx.query(`update ${schema}.account set balance = balance + 1 where id = $1`, [key]);
      // These are applied from the waiting queue.
      if (Number(id) % 20 === 0 && failedOnce.size < failedOnce.add(id).size) throw new Error("not now");
    };
    const payments = new Payments();
    const runs = [];
    for (const transactions of ["own", "shared"] as const) {
      const own = await testPool(t, { url, max: 5 });
      own.on("error", () => undefined);
      const store = postgres(own, { schema });
      runs.push(
        inboxWith({ store, transactions, retry: { delayMs: 10, maxAttempts: 100 } }).run(
          payments.source(),
          book,
        ),
      );
    }
    pool.on("error", () => undefined);

    let inDoubt = 0;
    for (let kill = 0; kill < kills; kill++) {
      const goal = payments.acknowledged + random.whole(20, 40);
      await until(() => payments.acknowledged >= goal);
      await crash(kill % 2 === 0 ? url : workers[(kill >> 1) % workers.length]!);
      for (const worker of workers)
        inDoubt += (
          await ask(worker, "select from pg_prepared_xacts where prepared < now() - interval '100 ms'")
        ).rows.length;
    }
    payments.open = false;
    const none = async (server: string, from: string): Promise<boolean> =>
      (await ask(server, `select from ${from} limit 1`)).rows.length === 0;
    await until(async () => payments.drained && (await none(url, `${schema}.waiting`)));
    for (const run of runs) await run.stop();
    for (const worker of workers) await until(() => none(worker, "pg_prepared_xacts"));

    const { rows } = await ask(
      url,
      `select ${payments.made} - count(distinct payment)::int as lost, (count(*) - count(distinct payment))::int as doubled
       from ${schema}.booking`,
    );
    console.log(
      `${kills} kills, ${payments.made} payments, ${inDoubt} prepared transactions left behind: ${JSON.stringify(rows[0])}`,
    );
    assert.deepEqual(rows, [{ lost: 0, doubled: 0 }]);
    assert.deepEqual((await ask(url, `select sum(balance)::int from ${schema}.account`)).rows, [
      { sum: payments.made },
    ]);
  },
);
