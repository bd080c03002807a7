import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { bundle } from "../../scripts/bundle.ts";
import { createOutbox, migrate, postgres } from "../../src/index.ts";
import type { RateLimit } from "../../src/relay.ts";
import { benchPool, benchServer, freshSchema, median, quantile } from "../setup.ts";
import { fillTenant } from "./fill.ts";
import { destination } from "./job.ts";
import type { LimitedPlan } from "./limited-relay.ts";

/** A request as the HTTP server saw it. Times by `performance.now()`. */
interface Arrival {
  readonly tenant: string;
  readonly requestedAt: number;
  readonly at: number;
}

/** Three relay processes, an HTTP server, and an outbox. */
interface Stage {
  readonly arrivals: readonly Arrival[];
  readonly relays: readonly ChildProcess[];
  readonly request: (tenant: string, count: number) => Promise<void>;
  /** As `request`, but by SQL, which is faster. The bodies of these effects do not name their tenant. */
  readonly fill: (tenant: string, count: number) => Promise<void>;
}

const runMs = 30_000;
const forTenants: RateLimit = { max: 100, maxPerTenant: 50 };

/**
 * `npm run bench -- rate-limit [--backlogs | --quick]`: what a destination sees of three relays with a rate limit. `--backlogs`: only the
 * two backlogs, as the median of three rounds. `--quick`: the same with one round.
 */
export async function benchRateLimit(args: readonly string[]): Promise<void> {
  const flag = { type: "boolean", default: false } as const;
  const { values } = parseArgs({ args: [...args], options: { backlogs: flag, quick: flag } });
  const server = await benchServer();
  try {
    if (!values.backlogs && !values.quick) {
      console.log(await onStage(server.url, { max: 100 }, oneKilled));
      console.log(await onStage(server.url, forTenants, busyTenant));
    }
    console.log(await twoBacklogs(server.url, values.quick ? 1 : 3));
  } finally {
    await server.stop();
  }
}

async function twoBacklogs(url: string, rounds: number): Promise<string> {
  const behind = (backlog: number): Promise<number> =>
    onStage(url, forTenants, (stage) => longestWait(stage, backlog));
  const pairs: { readonly small: number; readonly large: number }[] = [];
  while (pairs.length < rounds) pairs.push({ small: await behind(20_000), large: await behind(200_000) });
  const ms = (size: "small" | "large"): number => Math.round(median(pairs.map((pair) => pair[size])));
  const ratio = median(pairs.map(({ small, large }) => large / small));
  return `Another tenant's longest wait: ${ms("large")} ms behind 200,000 effects, ${ms("small")} ms behind 20,000. Ratio ${ratio.toFixed(2)}`;
}

/** The longest wait of a tenant that requests five effects a second, from the moment when another tenant's backlog is committed. */
async function longestWait({ arrivals, request, fill }: Stage, backlog: number): Promise<number> {
  await fill("busy", backlog);
  const requested = runMs / 2 / 200;
  for (let n = 0; n < requested; n++) await Promise.all([request("quiet", 1), sleep(200)]);
  const quiet = (): readonly Arrival[] => arrivals.filter(({ tenant }) => tenant === "quiet");
  for (const deadline = performance.now() + 10 * runMs; quiet().length < requested; await sleep(100)) {
    if (performance.now() > deadline) throw new Error(`${quiet().length} of ${requested} effects arrived.`);
  }
  return Math.max(...quiet().map(({ at, requestedAt }) => at - requestedAt));
}

async function oneKilled({ arrivals, relays, request }: Stage): Promise<string> {
  await request("", 5_000);
  const from = performance.now();
  await sleep(runMs / 3);
  relays[0]!.kill("SIGKILL");
  await sleep((2 * runMs) / 3);
  return `Limit 100 a second, one of three relays killed: ${ratesOf(arrivals, from)}`;
}

async function busyTenant({ arrivals, request }: Stage): Promise<string> {
  await request("busy", 50_000);
  const from = performance.now();
  let requested = 0;
  for (; performance.now() - from < runMs; requested++) await Promise.all([request("quiet", 1), sleep(200)]);
  await sleep(2_000);
  const of = (name: string): readonly Arrival[] => arrivals.filter(({ tenant }) => tenant === name);
  const waits = of("quiet").map(({ at, requestedAt }) => at - requestedAt);
  const [p50, p99, most] = [quantile(waits, 0.5), quantile(waits, 0.99), Math.max(...waits)].map(Math.round);
  return (
    `Limit 50 a second for each tenant, a tenant with 50,000 effects: ${ratesOf(of("busy"), from)}\n` +
    `Another tenant: ${waits.length} of ${requested} effects arrived, after ${p50} ms (p50), ${p99} ms (p99), ${most} ms (longest)`
  );
}

/** The busiest second may begin at any time. */
function ratesOf(arrivals: readonly Arrival[], from: number): string {
  const times = arrivals.map(({ at }) => at);
  const busiest = Math.max(
    ...times.map((at) => times.filter((other) => other >= at && other < at + 1_000).length),
  );
  const average = times.filter((at) => at >= from && at < from + runMs).length / (runMs / 1_000);
  return `${busiest} in the busiest second, ${average.toFixed(1)} on average`;
}

async function onStage<Result>(
  url: string,
  rateLimit: RateLimit,
  play: (stage: Stage) => Promise<Result>,
): Promise<Result> {
  const { schema, drop } = await freshSchema(url, 1);
  const pool = benchPool(url, schema, 2, false);
  await migrate(pool, { schema });
  const arrivals: Arrival[] = [];
  const hook = createServer((incoming, response) => {
    const at = performance.now();
    json(incoming).then(
      (body) => (arrivals.push({ ...(body as Arrival), at }), response.end()),
      () => response.destroy(),
    );
  });
  await once(hook.listen(0, "127.0.0.1"), "listening");
  const plan: LimitedPlan = {
    url,
    schema,
    rateLimit,
    hook: `http://127.0.0.1:${(hook.address() as AddressInfo).port}/`,
  };
  const program = await bundle(join(import.meta.dirname, "limited-relay.ts"));
  const relays = [1, 2, 3].map(() => fork(program, [JSON.stringify(plan)], { execArgv: [] }));
  const outbox = createOutbox({ store: postgres(pool, { schema }), producer: "bench" });
  let ids = 0;
  async function request(tenant: string, count: number): Promise<void> {
    const body = { tenant, requestedAt: performance.now() };
    const effects = Array.from({ length: count }, () => {
      const id = ids++;
      return { destination, tenant, id: String(id), key: String(id % 1_000), json: body };
    });
    const client = await pool.connect();
    await client.query("begin");
    await outbox.sendAll(client, effects);
    await client.query("commit");
    client.release();
  }
  try {
    await Promise.all(relays.map((relay) => once(relay, "message")));
    const fill: Stage["fill"] = (tenant, count) => fillTenant(url, schema, tenant, count);
    return await play({ arrivals, relays, request, fill });
  } finally {
    for (const relay of relays) relay.kill("SIGKILL");
    hook.close().closeAllConnections();
    await pool.end();
    await drop();
  }
}
