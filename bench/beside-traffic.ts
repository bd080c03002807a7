import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { bundle } from "../scripts/bundle.ts";
import { defineConsumer, migrate, sql, type Message } from "../src/index.ts";
import { runInbox } from "../test/cli/run-inbox.ts";
import { admin, benchPool, benchServer, freshSchema } from "./setup.ts";

// Measures a command beside live traffic, as a process of its own, for a backlog and for ten times that backlog.

const mostGrowth = 12;
const mostMegabytes = 300;
const leastRate = 0.5;
const callers = 8;

interface Backlog {
  readonly pool: pg.Pool;
  readonly schema: string;
  readonly rows: number;
}

/** A command that works through a backlog. */
export interface BulkCommand {
  /** The path of its configuration, which must print the peak memory. */
  readonly config: string;
  /** The table that `fill` writes to. */
  readonly table: string;
  readonly traffic: { readonly payload: string };
  fill(backlog: Backlog): Promise<void>;
  args(rows: number): readonly string[];
  isDone(backlog: Backlog, stdout: string): boolean | Promise<boolean>;
}

interface Figures {
  readonly ms: number;
  readonly megabytes: number;
  /** The rate of live traffic, divided by its mean before and after. */
  readonly rate: number;
}

async function measure(url: string, command: BulkCommand, rows: number): Promise<Figures> {
  const config = await bundle(resolve(command.config));
  const { schema, drop } = await freshSchema(url, callers);
  const pool = benchPool(url, schema, callers + 2, true);
  const { payload } = command.traffic;
  // Each caller has its own account, which the message's type names.
  const handler = ({ type }: Message) =>
    sql`update account set balance = balance + 1 where id = ${Number(type)}`;
  const live = defineConsumer({
    name: "shop",
    pool,
    schema,
    routes: { web: { handler, transactions: "auto" } },
  }).route("web");
  const message = (account: number) => ({
    producer: "web",
    id: randomUUID(),
    type: String(account),
    payload,
  });
  async function rateDuring(work: Promise<unknown>): Promise<number> {
    const started = performance.now();
    let [applied, isOver] = [0, false];
    async function call(_: unknown, i: number): Promise<void> {
      while (!isOver) if ((await live.process(message(i + 1))).outcome === "applied") applied++;
    }
    await Promise.all([work.finally(() => (isOver = true)), ...Array.from({ length: callers }, call)]);
    return (1_000 * applied) / (performance.now() - started);
  }
  try {
    await migrate(pool, { schema });
    await command.fill({ pool, schema, rows });
    await admin(url, [`vacuum analyze ${schema}.${command.table}`, "checkpoint"]);
    await rateDuring(sleep(2_000));
    const before = await rateDuring(sleep(3_000));
    const started = performance.now();
    const flags = ["--schema", schema, "--config", config, "--by", "bench", "--why", "bench"];
    const running = runInbox([...command.args(rows), ...flags], { env: { DATABASE_URL: url } });
    const during = await rateDuring(running);
    const ms = performance.now() - started;
    const alone = (before + (await rateDuring(sleep(3_000)))) / 2;
    const { code, stdout, stderr } = await running;
    if (code !== 0 || !(await command.isDone({ pool, schema, rows }, stdout)))
      throw new Error(`The command did not finish its work: ${stdout}${stderr}`);
    const megabytes = (Number(/peak: (\d+)/.exec(stderr)![1]) * 1_024) / 1e6;
    console.log(
      `${rows} rows: ${(ms / 1_000).toFixed(1)} s, ${Math.round(megabytes)} MB, live traffic at ${(during / alone).toFixed(2)} ` +
        `of its rate (${Math.round(during)} and ${Math.round(alone)} messages a second)`,
    );
    return { ms, megabytes, rate: during / alone };
  } finally {
    await pool.end();
    await drop();
  }
}

/** Exits with 3 if a figure is missed. */
export async function benchBesideTraffic(command: BulkCommand, rows: number): Promise<void> {
  const server = await benchServer();
  try {
    const [small, large] = [
      await measure(server.url, command, rows),
      await measure(server.url, command, 10 * rows),
    ];
    const growth = large.ms / small.ms;
    console.log(`Ten times the rows take ${growth.toFixed(1)} times as long.`);
    if (!(growth <= mostGrowth && large.megabytes < mostMegabytes && large.rate >= leastRate))
      process.exitCode = 3;
  } finally {
    await server.stop();
  }
}
