// How long an application's pages take while twenty webhooks wait five seconds for a vendor, with the inbox and without it.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { PrismaPg } from "@prisma/adapter-pg";
import { drizzle } from "drizzle-orm/node-postgres";
import type pg from "pg";
import { toNodeListener } from "../src/http.ts";
import { defineConsumer, joined, migrate } from "../src/index.ts";
import { stripe } from "../src/senders.ts";
import { benchPool, benchServer, freshSchema, median, quantile, total } from "./setup.ts";
import { eventOf, paymentIn, secret, signatureOf } from "./sides/stripe-event.ts";

const webhooks = 20;
const poolSize = 10;
const pageEveryMs = 10;

interface Application {
  readonly client: object;
  readonly run: (statement: string) => Promise<unknown>;
}

interface Site {
  readonly url: string;
  /** Resolves when this many webhooks have been applied. */
  untilApplied(count: number): Promise<void>;
  close(): Promise<void>;
}

interface Plan {
  readonly rounds: number;
  readonly vendorMs: number;
  /** The URL of the generated client of Prisma. */
  readonly prismaClient: string;
}

async function openApplication(orm: string, pool: pg.Pool, { prismaClient }: Plan): Promise<Application> {
  if (orm === "Drizzle") {
    const db = drizzle(pool);
    return { client: db, run: async (statement) => await db.execute(statement) };
  }
  const { PrismaClient } = (await import(prismaClient)) as {
    PrismaClient: new (options: object) => { $executeRawUnsafe(text: string): Promise<number> };
  };
  const prisma = new PrismaClient({ adapter: new PrismaPg(pool) });
  return { client: prisma, run: async (statement) => await prisma.$executeRawUnsafe(statement) };
}

/** Serves a page, and a webhook route that is set up as in docs/existing-application.md. */
async function openSite(
  url: string,
  orm: string,
  { hasInbox, ...plan }: Plan & { hasInbox: boolean },
): Promise<Site> {
  const { schema, drop } = await freshSchema(url, webhooks);
  const [pool, own] = [benchPool(url, schema, poolSize, false), benchPool(url, schema, 4, false)];
  const { client, run } = await openApplication(orm, pool, plan);
  async function credit(event: unknown): Promise<void> {
    await sleep(plan.vendorMs);
    await run(`update account set balance = balance + 1 where id = ${paymentIn(event).account}`);
  }
  if (hasInbox) await migrate(own, { schema });
  const joinedClient = hasInbox ? joined(client) : client;
  const consumer = defineConsumer({
    name: "billing",
    schema,
    pool: orm === "Drizzle" ? pool : own,
    orm: () => joinedClient,
    routes: { stripe: { webhook: stripe({ secret }), handler: (message) => credit(message.json()) } },
  });
  if (hasInbox) await consumer.start({ port: false, signals: false });
  const receive = toNodeListener(consumer.route("stripe").fetch);
  async function respond(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    if (request.method === "GET") await run("select balance from account where id = 1");
    else if (hasInbox) return receive(request, response);
    else await credit(JSON.parse(await text(request)));
    return response.end();
  }
  const server = createServer((request, response) => void respond(request, response)).listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async untilApplied(count) {
      while ((await total(own)) < count) await sleep(200);
    },
    async close() {
      server.close().closeAllConnections();
      await consumer.close();
      await Promise.all([pool.end(), own.end()]);
      await drop();
    },
  };
}

async function post(url: string, account: number): Promise<void> {
  const body = eventOf({ id: randomUUID(), account, cents: 1 });
  const time = String(Math.floor(Date.now() / 1_000));
  const headers = {
    "content-type": "application/json",
    "stripe-signature": `t=${time},v1=${signatureOf(time, body).toString("hex")}`,
  };
  const response = await fetch(url, { method: "POST", body, headers });
  const answer = await response.text();
  if (!response.ok) throw new Error(`A webhook got ${response.status}: ${answer}`);
}

async function timePage(url: string, startedAt: number): Promise<Page> {
  const began = performance.now();
  await (await fetch(url)).text();
  return { atMs: began - startedAt, tookMs: performance.now() - began };
}

/** When a page was requested, counted from the first webhook, and how long it took. Both are in milliseconds. */
interface Page {
  readonly atMs: number;
  readonly tookMs: number;
}

type Round = readonly [without: readonly Page[], withInbox: readonly Page[]];

/** Requests pages until the last webhook is applied. So each side's writes and new connections count. */
async function playRound(site: Site, round: number): Promise<Page[]> {
  const startedAt = performance.now();
  const posted = Promise.all(Array.from({ length: webhooks }, (_, n) => post(site.url, n + 1)));
  const applied = posted.then(() => site.untilApplied((round + 1) * webhooks)).then(() => true);
  const pages: Promise<Page>[] = [];
  do pages.push(timePage(site.url, startedAt));
  while (!(await Promise.race([applied, sleep(pageEveryMs, false)])));
  return Promise.all(pages);
}

/** Prints the medians of the rounds, for the pages that were requested before `untilMs`. Returns the ratio of the 99th percentiles. */
function report(title: string, rounds: readonly Round[], untilMs: number): number {
  const timeOf = (pages: readonly Page[], part: number): number =>
    quantile(
      pages.filter(({ atMs }) => atMs < untilMs).map(({ tookMs }) => tookMs),
      part,
    );
  const both = (part: number): string => {
    const [without, inbox] = ([0, 1] as const).map((side) =>
      median(rounds.map((round) => timeOf(round[side], part))).toFixed(1),
    );
    return `${inbox} ms with the inbox, ${without} ms without`;
  };
  const ratio = median(rounds.map(([without, inbox]) => timeOf(inbox, 0.99) / timeOf(without, 0.99)));
  console.log(`${title}: 99th percentile ${both(0.99)}. Ratio ${ratio.toFixed(2)}. Slowest page ${both(1)}.`);
  return ratio;
}

/** Exits with 3 if pages take more than twice as long with the inbox, over the whole run. */
export async function benchPages(plan: Plan): Promise<void> {
  const server = await benchServer();
  for (const orm of ["Prisma", "Drizzle"]) {
    const plain = await openSite(server.url, orm, { ...plan, hasInbox: false });
    const withInbox = await openSite(server.url, orm, { ...plan, hasInbox: true });
    const rounds: Round[] = [];
    for (let round = 0; round <= plan.rounds; round++)
      rounds.push([await playRound(plain, round), await playRound(withInbox, round)]);
    await Promise.all([plain.close(), withInbox.close()]);
    // The first round warms up.
    const measured = rounds.slice(1);
    // Until the vendor answers, only the side with the inbox opens connections.
    report(`${orm}, first ${plan.vendorMs / 1_000} s`, measured, plan.vendorMs);
    if (report(`${orm}, whole run`, measured, Infinity) > 2) process.exitCode = 3;
  }
  await server.stop();
}
