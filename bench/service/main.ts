import { fork, type ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import pg from "pg";
import { bundle } from "../../scripts/bundle.ts";
import { migrate } from "../../src/index.ts";
import { admin, benchServer, median, seeded } from "../setup.ts";
import { openBrokers } from "../sources/brokers.ts";
import { accounts, tables, type Payment } from "./booking.ts";
import type { Plan } from "./plan.ts";
import { byBroker, byWebhook, type Sender } from "./senders.ts";

/** One run of one side. */
interface Job extends Pick<Plan, "side" | "url" | "delayMs"> {
  readonly replicas: number;
  /** So many payments warm the processes up, and as many again are measured. */
  readonly messages: number;
  readonly seed: number;
  readonly openSender: () => Sender | Promise<Sender>;
}

const patienceMs = 300_000;

/**
 * `npm run bench -- service [--by broker|webhook] [--delay MS] [--replicas N] [--messages N] [--quick]`: a whole service against the same
 * by hand. Its Drizzle handler reads, writes a table with `created_at default now()`, and requests a receipt. The time ends when the last
 * receipt has been sent.
 */
export async function benchService(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      by: { type: "string", multiple: true, default: ["broker", "webhook"] },
      delay: { type: "string", multiple: true, default: ["0", "1"] },
      replicas: { type: "string", multiple: true, default: ["1", "4"] },
      messages: { type: "string" },
      quick: { type: "boolean", default: false },
    },
  });
  if (!values.by.every((way) => way === "broker" || way === "webhook"))
    throw new Error("--by takes broker or webhook.");
  const messages = Number(values.messages ?? (values.quick ? 100 : 8_000));
  const brokers = await openBrokers(new Set(values.by.includes("broker") ? (["amqplib"] as const) : []));
  try {
    for (const reason of brokers.missing.values()) throw new Error(`RabbitMQ did not start: ${reason}`);
    const server = await benchServer();
    try {
      for (const by of values.by) {
        const openSender = by === "webhook" ? byWebhook : () => byBroker(brokers.addresses.rabbitmq!);
        for (const delayMs of values.delay.map(Number)) {
          for (const replicas of values.replicas.map(Number)) {
            const job = { url: server.url, delayMs, replicas, messages, openSender };
            console.log(
              `by ${by}, ${delayMs} ms, replicas: ${replicas}. ${await compare(job, values.quick ? 1 : 3)}`,
            );
          }
        }
      }
    } finally {
      await server.stop();
    }
  } finally {
    await brokers.close();
  }
}

async function compare(job: Omit<Job, "side" | "seed">, rounds: number): Promise<string> {
  const pairs: { readonly hand: number; readonly inbox: number }[] = [];
  for (let seed = 1; seed <= rounds; seed++)
    pairs.push({
      hand: await inNewDatabase({ ...job, seed, side: "by hand" }),
      inbox: await inNewDatabase({ ...job, seed, side: "inbox" }),
    });
  const rate = (side: "hand" | "inbox"): number => Math.round(median(pairs.map((pair) => pair[side])));
  const ratio = median(pairs.map(({ hand, inbox }) => inbox / hand));
  return `${ratio.toFixed(2)} times by hand; ${rate("inbox")} against ${rate("hand")} a second`;
}

async function inNewDatabase(job: Job): Promise<number> {
  const database = `bench_service_${process.pid}`;
  await admin(job.url, [`create database ${database}`]);
  const url = Object.assign(new URL(job.url), { pathname: `/${database}` }).href;
  // The database may be dropped while its last connection is still closing.
  const pool = new pg.Pool({ connectionString: url, max: 1 }).on("error", () => undefined);
  try {
    await pool.query(tables);
    if (job.side === "inbox") await migrate(pool);
    return await measure({ ...job, url }, pool);
  } finally {
    await pool.end();
    await admin(job.url, [`drop database ${database} with (force)`]);
  }
}

/** Resolves with the payments a second. Throws unless each payment was booked once, and got one receipt. */
async function measure(
  { side, url, delayMs, replicas, messages, seed, openSender }: Job,
  pool: pg.Pool,
): Promise<number> {
  const program = await bundle(join(import.meta.dirname, "replica.ts"));
  const sender = await openSender();
  const plan: Plan = { side, url, delayMs, queue: sender.queue };
  const children = Array.from({ length: replicas }, () =>
    fork(program, [JSON.stringify(plan)], { execArgv: [] }),
  );
  const random = seeded(seed);
  const draw = (most: number): number => 1 + Math.floor(random() * most);
  const all: Payment[] = [];
  const receipts: string[] = [];
  try {
    const ports = (await Promise.all(children.map(answerOf<{ port: number }>))).map(({ port }) => port);
    const pay = async (): Promise<number> => {
      const payments = Array.from({ length: messages }, () => ({
        id: randomUUID(),
        account: draw(accounts),
        cents: draw(10_000),
      }));
      all.push(...payments);
      const started = performance.now();
      await sender.send(payments, ports);
      for (; receipts.length < all.length && performance.now() < started + patienceMs; await sleep(10)) {
        for (const child of children) {
          child.send("receipts");
          receipts.push(...(await answerOf<string[]>(child)));
        }
      }
      return (1_000 * messages) / (performance.now() - started);
    };
    await pay();
    const rate = await pay();
    await checkSums(pool, all, receipts);
    return rate;
  } finally {
    const running = children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    await Promise.all(running.map((child) => (child.kill("SIGKILL"), once(child, "exit"))));
    await sender.close();
  }
}

const answerOf = <Answer>(child: ChildProcess): Promise<Answer> =>
  new Promise((resolve, reject) => {
    child.removeAllListeners("exit").once("exit", () => reject(new Error("A replica has ended.")));
    child.once("message", resolve);
  });

async function checkSums(
  pool: pg.Pool,
  payments: readonly Payment[],
  receipts: readonly string[],
): Promise<void> {
  const { rows } = await pool.query<object>(
    "select (select sum(balance)::float8 from account) as cents, (select count(*)::int from booking) as bookings",
  );
  const found = JSON.stringify({ ...rows[0], receipts: receipts.length, different: new Set(receipts).size });
  const { length } = payments;
  const cents = payments.reduce((sum, payment) => sum + payment.cents, 0);
  const right = JSON.stringify({ cents, bookings: length, receipts: length, different: length });
  if (found !== right) throw new Error(`The service made ${found} of ${right}.`);
}
