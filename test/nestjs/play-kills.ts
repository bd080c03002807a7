import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { build } from "esbuild";
import type pg from "pg";
import { seededRandom, type Random } from "../../examples/demo/random.ts";
import { forNode } from "../../scripts/bundle.ts";
import type { TestQueue } from "../brokers/rabbitmq/support.ts";
import { databaseOf } from "../examples/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";

export interface KillsOptions {
  readonly kills: number;
  /** How many run at the same time. They are killed in turn. */
  readonly processes: number;
  /** How long a column has the wrong name, from the first failure on. */
  readonly migrationMs: number;
  readonly seed: number;
  readonly onProgress?: (text: string) => void;
}

export interface KillsResult {
  readonly events: number;
  readonly copies: number;
  /** All are 0 if the example is right. */
  readonly faults: Readonly<Record<"lost" | "doubled" | "wrongBalances" | "quarantined", number>>;
}

const accounts = Array.from({ length: 50 }, (_, i) => `a${i}`);
const types = ["payment.received", "payment.refunded", "money.transferred", "payment.failed"] as const;

/** Runs examples/nestjs, kills it while it works, and breaks its table halfway. Nobody retries or repairs a message. */
export async function playKills(scope: Scope, queue: TestQueue, options: KillsOptions): Promise<KillsResult> {
  const { kills, processes, migrationMs, seed, onProgress } = options;
  const { url, pool } = await databaseOf(scope, "nestjs");
  await pool.query("insert into account (id) select unnest($1::text[])", [accounts]);
  const program = await exampleAsOneFile();
  const env = { DATABASE_URL: url, AMQP_URL: queue.url, QUEUE: queue.queue, PORT: "0" };
  const services = Array.from({ length: processes }, () => new Service(program, env));
  for (const service of services) onTestEnd(scope, () => service.kill());
  const output = (): string => services.map((service) => service.output).join("\n");
  const producer = new Producer(queue, seed);
  const random = seededRandom(seed + 1);
  const booked = (): Promise<number> => count(pool, "booking");
  /** Events keep coming, because those of a killed process may wait for its lease. */
  const sendUntil = (holds: () => Promise<boolean> | boolean): Promise<unknown> =>
    until(
      async () => {
        if ((await queue.ready()) < 40) await producer.send(5);
        await sleep(100);
        return holds();
      },
      Boolean,
      output,
    );

  for (const service of services) service.start();
  for (let kill = 1; kill <= kills; kill++) {
    const service = services[kill % processes]!;
    await until(() => service.output.includes("successfully started"), Boolean, output);
    const before = await booked();
    await sendUntil(async () => (await booked()) > before + 10);
    if (kill === Math.ceil(kills / 2)) {
      await pool.query("alter table booking rename amount to cents");
      await sendUntil(() => output().includes("does not exist"));
      const end = performance.now() + migrationMs;
      while (performance.now() < end) await Promise.all([producer.send(5), sleep(200)]);
      await pool.query("alter table booking rename cents to amount");
      onProgress?.("The bad migration is undone.");
    }
    await producer.send(20);
    await sleep(random.next() * 30);
    await service.kill();
    service.start();
    if (kill % 10 === 0)
      onProgress?.(`${kill} kills, ${producer.bookings.size} events, ${await booked()} bookings.`);
  }

  const isDone = async (): Promise<boolean> =>
    (await count(pool, "inbox.quarantine")) > 0 ||
    ((await count(pool, "inbox.seen where state = 'processed'")) === producer.bookings.size &&
      (await queue.ready()) === 0);
  await until(() => sleep(200).then(isDone), Boolean, output);
  await Promise.all(services.map((service) => service.kill("SIGTERM")));
  return { events: producer.bookings.size, copies: producer.copies, faults: await faultsOf(pool, producer) };
}

/** With its packages, because loading their thousands of files would take most of the time. */
async function exampleAsOneFile(): Promise<string> {
  const root = resolve(import.meta.dirname, "../..");
  const outfile = resolve(root, ".cache/bundles/nestjs-example.mjs");
  await build({
    ...forNode,
    packages: "bundle",
    entryPoints: [resolve(root, "examples/nestjs/main.ts")],
    outfile,
    external: [
      "pg",
      "@nestjs/microservices",
      "@nestjs/websockets",
      "@nestjs/sequelize",
      "@nestjs/mongoose",
      "@nestjs/axios",
      "@mikro-orm/*",
      "class-*",
      "expo-sqlite",
    ],
    banner: {
      js: 'const require = (await import("node:module")).createRequire(import.meta.url), __dirname = import.meta.dirname;',
    },
    keepNames: true,
    logLevel: "error",
  });
  return outfile;
}

const count = async (pool: pg.Pool, rows: string): Promise<number> =>
  (await pool.query<{ n: number }>(`select count(*)::int as n from ${rows}`)).rows[0]!.n;

async function faultsOf(pool: pg.Pool, { bookings, balances }: Producer): Promise<KillsResult["faults"]> {
  const mapOf = async (text: string): Promise<Map<string, number>> =>
    new Map((await pool.query<[string, number]>({ text, rowMode: "array" })).rows);
  const booked = await mapOf("select event, count(*)::int from booking group by event");
  const held = await mapOf("select id, balance::float8 from account");
  return {
    lost: [...bookings].filter(([id, n]) => (booked.get(id) ?? 0) < n).length,
    doubled: [...bookings].filter(([id, n]) => (booked.get(id) ?? 0) > n).length,
    wrongBalances: accounts.filter((id) => held.get(id) !== (balances.get(id) ?? 0)).length,
    quarantined: await count(pool, "inbox.quarantine"),
  };
}

/** Sends events and copies of earlier ones, and keeps its own books. */
class Producer {
  /** How many bookings each event must cause. */
  readonly bookings = new Map<string, number>();
  readonly balances = new Map<string, number>();
  copies = 0;
  readonly #queue: TestQueue;
  readonly #random: Random;
  readonly #sent: (() => Promise<void>)[] = [];

  constructor(queue: TestQueue, seed: number) {
    this.#queue = queue;
    this.#random = seededRandom(seed);
  }

  async send(events: number): Promise<void> {
    const fresh = Array.from({ length: events }, () => this.#event());
    this.#sent.push(...fresh);
    const copies = Array.from({ length: Math.floor(events / 5) }, () => this.#random.pick(this.#sent));
    this.copies += copies.length;
    await Promise.all([...fresh, ...copies].map((publish) => publish()));
  }

  #event(): () => Promise<void> {
    const messageId = `e${this.bookings.size}`;
    const [type, account, to] = [
      this.#random.pick(types),
      this.#random.pick(accounts),
      this.#random.pick(accounts),
    ];
    const amount = this.#random.whole(1, 10_000);
    const changes: Record<typeof type, [string, number][]> = {
      "payment.received": [[account, amount]],
      "payment.refunded": [[account, -amount]],
      "money.transferred": [
        [account, -amount],
        [to, amount],
      ],
      "payment.failed": [],
    };
    for (const [id, change] of changes[type]) this.balances.set(id, (this.balances.get(id) ?? 0) + change);
    this.bookings.set(messageId, changes[type].length);
    return () =>
      this.#queue.publish(JSON.stringify({ account, to, amount }), { messageId, type, headers: { account } });
  }
}

/** The example as a process. */
class Service {
  /** What the latest process has printed. */
  output = "";
  readonly #spawn: () => ChildProcess;
  #child: ChildProcess | undefined;
  #ended: Promise<unknown> | undefined;

  constructor(program: string, env: Readonly<Record<string, string>>) {
    this.#spawn = () => spawn(process.execPath, [program], { env: { ...process.env, ...env } });
  }

  start(): void {
    this.output = "";
    const child = (this.#child = this.#spawn());
    this.#ended = once(child, "close");
    for (const stream of [child.stdout, child.stderr])
      stream?.on("data", (chunk: Buffer) => (this.output += chunk.toString()));
  }

  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    this.#child?.kill(signal);
    await this.#ended;
  }
}
