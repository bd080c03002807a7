import { fork, type ChildProcess } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import pg from "pg";
import { bundle } from "../../scripts/bundle.ts";
import { migrate } from "../../src/index.ts";
import { admin, benchServer, median, seeded } from "../setup.ts";
import { openBrokers } from "../sources/brokers.ts";
import { libraryAt } from "../workloads/library.ts";
import { accounts, tables, type Payment } from "./booking.ts";
import { startCounting, type Counts } from "./counts.ts";
import type { Plan } from "./plan.ts";
import { byBroker, byWebhook, type Sender } from "./senders.ts";

/** One run of one side. */
interface Job extends Pick<Plan, "side" | "transactions" | "url" | "delayMs"> {
  readonly replicas: number;
  /** So many payments warm the processes up, and as many again are measured. */
  readonly messages: number;
  readonly seed: number;
  /** So many random characters are added to each payload. */
  readonly padding: number;
  /** Whether to count what PostgreSQL does. */
  readonly counts: boolean;
  readonly openSender: () => Sender | Promise<Sender>;
  /** The commit of the side `earlier`. */
  readonly against: string | undefined;
}

/** What one run found. */
interface Figures {
  /** Payments a second. */
  readonly rate: number;
  /** Processor time of all replicas for a payment, in microseconds. */
  readonly cpuUs: number;
  readonly counts: Counts | undefined;
  /** Of the table `inbox_history` with its indexes, for each payment. */
  readonly historyBytes: number;
}

const patienceMs = 300_000;

/**
 * `npm run bench -- service [--by broker|webhook] [--transactions own|shared] [--delay MS] [--replicas N] [--messages N] [--count] [--history] [--against COMMIT] [--padding N] [--quick]`: a
 * whole service against the same by hand.
 * Its Drizzle handler reads, writes a table with `created_at default now()`, and requests a receipt. The time ends when the last
 * receipt has been sent. `--count` also counts the pages, statements and plans of a receipt, which slows both sides down.
 * `--history` compares the service with and without a history, and `--against` with that of another commit.
 */
export async function benchService(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      by: { type: "string", multiple: true, default: ["broker", "webhook"] },
      delay: { type: "string", multiple: true, default: ["0", "1"] },
      replicas: { type: "string", multiple: true, default: ["1", "4"] },
      transactions: { type: "string", default: "own" },
      count: { type: "boolean", default: false },
      history: { type: "boolean", default: false },
      against: { type: "string" },
      padding: { type: "string", default: "0" },
      messages: { type: "string" },
      quick: { type: "boolean", default: false },
    },
  });
  if (!values.by.every((way) => way === "broker" || way === "webhook"))
    throw new Error("--by takes broker or webhook.");
  const { transactions, count: counts } = values;
  if (transactions !== "own" && transactions !== "shared")
    throw new Error("--transactions takes own or shared.");
  const messages = Number(values.messages ?? (values.quick ? 100 : 8_000));
  const brokers = await openBrokers(new Set(values.by.includes("broker") ? (["amqplib"] as const) : []));
  try {
    for (const reason of brokers.missing.values()) throw new Error(`RabbitMQ did not start: ${reason}`);
    const server = await benchServer({ counts });
    try {
      for (const by of values.by) {
        const openSender = by === "webhook" ? byWebhook : () => byBroker(brokers.addresses.rabbitmq!);
        for (const delayMs of values.delay.map(Number)) {
          for (const replicas of values.replicas.map(Number)) {
            const job = {
              url: server.url,
              transactions,
              delayMs,
              replicas,
              messages,
              counts,
              padding: Number(values.padding),
              openSender,
              against: values.against,
            } as const;
            const sides: Sides = values.history
              ? ["with history", "inbox"]
              : ["inbox", values.against ? "earlier" : "by hand"];
            console.log(
              `by ${by}, ${transactions} transactions, ${delayMs} ms, replicas: ${replicas}. ${await compare(job, sides, values.quick ? 1 : 3)}`,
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

/** The side that is measured, and the side that it is compared with. */
type Sides = readonly [Plan["side"], Plan["side"]];

async function compare(
  job: Omit<Job, "side" | "seed">,
  [side, other]: Sides,
  rounds: number,
): Promise<string> {
  const pairs: { readonly base: Figures; readonly own: Figures }[] = [];
  for (let seed = 1; seed <= rounds; seed++)
    pairs.push({
      base: await inNewDatabase({ ...job, seed, side: other }),
      own: await inNewDatabase({ ...job, seed, side }),
    });
  const both = (figure: (one: Figures) => number, digits = 0): string =>
    (["own", "base"] as const)
      .map((one) => median(pairs.map((pair) => figure(pair[one]))).toFixed(digits))
      .join(" against ");
  const ratio = median(pairs.map(({ base, own }) => own.rate / base.rate));
  const summary = `${ratio.toFixed(2)} times ${other}; ${both(({ rate }) => rate)} a second; ${both(({ cpuUs }) => cpuUs)} µs in Node`;
  const names = Object.keys(pairs[0]!.own.counts ?? {}) as (keyof Counts)[];
  return [
    summary,
    ...(side === "with history" ? [`  bytes of history: ${both(({ historyBytes }) => historyBytes)}`] : []),
    ...names.map((name) => `  ${name}: ${both(({ counts }) => counts![name], 2)}`),
  ].join("\n");
}

async function inNewDatabase(job: Job): Promise<Figures> {
  const database = `bench_service_${process.pid}`;
  await admin(job.url, [`create database ${database}`]);
  const url = Object.assign(new URL(job.url), { pathname: `/${database}` }).href;
  // The database may be dropped while its last connection is still closing.
  const pool = new pg.Pool({ connectionString: url, max: 1 }).on("error", () => undefined);
  try {
    await pool.query(tables);
    const against = job.side === "earlier" ? job.against : undefined;
    const library = against
      ? ((await import(await libraryAt(against))) as { migrate: typeof migrate })
      : { migrate };
    if (job.side !== "by hand") await library.migrate(pool);
    return await measure({ ...job, url, against }, pool);
  } finally {
    await pool.end();
    await admin(job.url, [`drop database ${database} with (force)`]);
  }
}

/** Throws unless each payment was booked once, and got one receipt. */
async function measure(
  { side, transactions, url, delayMs, replicas, messages, seed, padding, counts, openSender, against }: Job,
  pool: pg.Pool,
): Promise<Figures> {
  const program = await (against
    ? libraryAt(against, "bench/service/replica.ts")
    : bundle(join(import.meta.dirname, "replica.ts")));
  const sender = await openSender();
  const plan: Plan = { side, transactions, url, delayMs, queue: sender.queue };
  const children = Array.from({ length: replicas }, () =>
    fork(program, [JSON.stringify(plan)], { execArgv: [] }),
  );
  const random = seeded(seed);
  const draw = (most: number): number => 1 + Math.floor(random() * most);
  const all: Payment[] = [];
  const receipts: string[] = [];
  const cpuUs = new Map<ChildProcess, number>();
  const allCpuUs = (): number => [...cpuUs.values()].reduce((sum, us) => sum + us, 0);
  try {
    const ports = (await Promise.all(children.map(answerOf<{ port: number }>))).map(({ port }) => port);
    const pay = async (): Promise<number> => {
      const payments = Array.from({ length: messages }, () => ({
        id: randomUUID(),
        account: draw(accounts),
        cents: draw(10_000),
        ...(padding > 0 && { note: randomBytes(padding).toString("base64url").slice(0, padding) }),
      }));
      all.push(...payments);
      const started = performance.now();
      await sender.send(payments, ports);
      for (; receipts.length < all.length && performance.now() < started + patienceMs; await sleep(10)) {
        for (const child of children) {
          child.send("receipts");
          const answer = await answerOf<{ receipts: string[]; cpu: NodeJS.CpuUsage }>(child);
          receipts.push(...answer.receipts);
          cpuUs.set(child, answer.cpu.user + answer.cpu.system);
        }
      }
      return (1_000 * messages) / (performance.now() - started);
    };
    await pay();
    const before = allCpuUs();
    const counted = counts ? await startCounting(pool) : undefined;
    const rate = await pay();
    const figures = { rate, cpuUs: (allCpuUs() - before) / messages, counts: await counted?.(messages) };
    await checkSums(pool, all, receipts);
    return { ...figures, historyBytes: side === "with history" ? await historyBytes(pool, all.length) : 0 };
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

/** Throws unless the history has a row for each payment. */
async function historyBytes(pool: pg.Pool, payments: number): Promise<number> {
  const { rows } = await pool.query<{ count: number; bytes: number }>(
    "select count(*)::int, pg_total_relation_size('inbox.inbox_history')::float8 as bytes from inbox.inbox_history",
  );
  const { count, bytes } = rows[0]!;
  if (count !== payments) throw new Error(`The history has ${count} rows for ${payments} payments.`);
  return bytes / count;
}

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
