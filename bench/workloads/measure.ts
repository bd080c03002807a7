import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { migrate } from "../../src/index.ts";
import { quantile, seeded } from "../setup.ts";
import { bareStatements, byHand, seenTable, withInbox, type Backlog } from "./consumers.ts";
import { workloads, type Workload } from "./workloads.ts";

const consumers = { "by hand": byHand, inbox: withInbox, bare: bareStatements };

/** One run of one consumer. */
export interface Job {
  /** An empty database. */
  readonly url: string;
  readonly workload: string;
  readonly consumer: keyof typeof consumers;
  readonly named: boolean;
  /** Added to each round trip. */
  readonly delayMs: number;
  readonly warmUpMs: number;
  readonly ms: number;
  readonly seed: number;
}

/** What a job found. */
export interface Figures {
  /** Messages a second. */
  readonly rate: number;
  /** Processor time of the consumer's process for each message, in microseconds. */
  readonly cpuUs: number;
  readonly peakMb: number;
  readonly application:
    { readonly p99Ms: number; readonly failed: number; readonly count: number } | undefined;
}

/** Runs a job in this process. Throws unless exactly the acknowledged messages took effect. */
export async function measure(job: Job): Promise<Figures> {
  const workload = workloads[job.workload]!;
  const direct = new pg.Pool({ connectionString: job.url });
  await direct.query(`${workload.tables} ${seenTable} analyze`);
  await migrate(direct);
  const pool = new pg.Pool({ connectionString: await delayed(job), max: 10 });
  const random = seeded(job.seed);
  const draw = {
    pick: (count: number): number => Math.floor(count * random()),
    popular: (count: number): number => Math.floor(count * random() ** 3),
  };
  const end = new AbortController();
  const backlog: Backlog = { next: () => workload.body(draw), over: end.signal, named: job.named, done: 0 };
  const consuming = consumers[job.consumer](pool, workload, backlog);
  while (backlog.done === 0) await sleep(10);
  await sleep(job.warmUpMs);
  const beside = application(direct, workload, backlog);
  const [before, cpuBefore, startedAt] = [backlog.done, process.cpuUsage(), performance.now()];
  await sleep(job.ms);
  const count = backlog.done - before;
  const rate = (1_000 * count) / (performance.now() - startedAt);
  const { user, system } = process.cpuUsage(cpuBefore);
  end.abort();
  await Promise.all([consuming, beside]);
  const applied = Number((await direct.query<{ sum: string }>(workload.applied)).rows[0]?.sum);
  if (applied !== backlog.done)
    throw new Error(`${backlog.done} messages were acknowledged, and ${applied} applied.`);
  // The database may be dropped while the last connections are still closing.
  await Promise.all([pool, direct].map((one) => one.on("error", () => undefined).end()));
  return {
    rate,
    cpuUs: (user + system) / count,
    peakMb: process.resourceUsage().maxRSS / 1_024,
    application: await beside,
  };
}

async function application(
  pool: pg.Pool,
  { beside }: Workload,
  backlog: Backlog,
): Promise<Figures["application"]> {
  if (beside === undefined) return undefined;
  const client = await pool.connect();
  const times: number[] = [];
  let failed = 0;
  for (; !backlog.over.aborted; await sleep(10)) {
    const startedAt = performance.now();
    await client.query("begin");
    await beside(backlog.next(), client).catch(() => failed++);
    await client.query("commit");
    times.push(performance.now() - startedAt);
  }
  client.release();
  return { p99Ms: quantile(times, 0.99), failed, count: times.length };
}

/** The URL of a proxy in this process that holds back what clients send. */
async function delayed({ url, delayMs }: Job): Promise<string> {
  if (delayMs === 0) return url;
  const { hostname, port } = new URL(url);
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: hostname, port: Number(port || 5432), noDelay: true });
    client.on("data", (bytes) => setTimeout(() => server.write(bytes), delayMs));
    server.pipe(client);
    for (const socket of [client, server]) socket.on("error", () => undefined).unref();
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  return Object.assign(new URL(url), { host: `127.0.0.1:${(proxy.address() as AddressInfo).port}` }).href;
}
