import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import {
  createMessage,
  defineConsumer,
  sent as wasSent,
  sql,
  type Intake,
  type MessageHandler,
  type Source,
} from "../../src/index.ts";
import { progress } from "../progress.ts";
import { benchServer } from "../setup.ts";
import { tenantOf, tenantsDatabase } from "./database.ts";
import { watchedPool, type PoolFigures } from "./watched-pool.ts";

const idleMs = 20_000;
/** Long enough for what follows a message: the end of its worker, its counts, and the next look. */
const afterMs = 3_000;

const pay: MessageHandler = (message, { outbox }) => {
  if (message.type === "with-effect") outbox.send({ destination: "mail", json: message.id });
  return sql`update account set balance = balance + 1 where id = 1`.expecting(1);
};

/** What a consumer and a relay cost with a schema for each tenant and a pool of 10. `quick`: 100 tenants instead of 1,000. */
export async function benchTenants({ quick }: { readonly quick: boolean }): Promise<void> {
  const server = await benchServer();
  try {
    const tenants = quick ? 100 : 1_000;
    const result = await measure(await tenantsDatabase(server.url, tenants), tenants);
    progress("");
    console.log(JSON.stringify(result, undefined, 2));
  } finally {
    await server.stop();
  }
}

async function measure(url: string, tenants: number): Promise<object> {
  const { pool, figures, end } = watchedPool(url);
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const logger = { debug: () => undefined, info: () => undefined, warn, error: warn };
  const schemas = tenants === 100 ? "tenant_00*" : "tenant_0*";
  const { source, sendToEach, acknowledged } = queue(tenants);
  let sent = 0;
  const sender = {
    name: "accounting",
    pool,
    schema: ({ tenant }: { readonly tenant: string }) => `tenant_${tenant}`,
    schemas,
    logger,
    destinations: { mail: () => (sent++, wasSent()) },
  };
  // The route and the relay start apart, so that the cost of each can be seen.
  const consumer = defineConsumer({
    ...sender,
    routes: { payments: { handler: pay, transactions: "auto" } },
  });
  const run = await consumer.route("payments").run(() => source);

  /** The count includes the scan that goes on meanwhile, so it is higher on a slow machine. */
  async function oneForEach(type: string): Promise<object> {
    progress(`one message for each tenant: ${type}`);
    const wanted = acknowledged() + tenants;
    const { statements, seconds } = await cost(figures, async () => {
      await sendToEach(type);
      while (acknowledged() < wanted || (type === "with-effect" && sent < tenants)) await sleep(20);
      await sleep(afterMs);
    });
    return {
      statementsEach: rounded(statements / tenants),
      seconds: rounded(seconds - afterMs / 1_000),
    };
  }

  async function idle(): Promise<number> {
    progress("idle");
    const { statements, seconds } = await cost(figures, () => sleep(idleMs));
    return rounded(statements / seconds);
  }

  const firstMessage = await oneForEach("first");
  const idleInbox = await idle();
  const laterMessage = await oneForEach("later");
  const relay = await defineConsumer(sender).start({ port: false, signals: false });
  const idleWithRelay = await idle();
  const messageAndEffect = await oneForEach("with-effect");
  const { outcomes } = await run.stop();
  await relay.stop();
  await end();
  const statementsASecond = { idleInbox, idleWithRelay };
  const costs = { firstMessage, laterMessage, messageAndEffect, statementsASecond };
  return { tenants, applied: outcomes.applied, sent, ...costs, ...figures, warnings };
}

async function cost(
  figures: PoolFigures,
  work: () => Promise<void>,
): Promise<{ statements: number; seconds: number }> {
  const [before, startedAt] = [figures.statements, performance.now()];
  await work();
  return { statements: figures.statements - before, seconds: (performance.now() - startedAt) / 1_000 };
}

/** A source that delivers one message for each tenant, all at once. */
function queue(tenants: number) {
  let started: (intake: Intake) => void;
  const intake = new Promise<Intake>((resolve) => (started = resolve));
  let acknowledged = 0;
  const source: Source = {
    name: "memory",
    start: async (given) => started(given),
    async settle(settlements) {
      for (const [, { kind }] of settlements)
        if (kind !== "ack") throw new Error("A message was given back.");
      acknowledged += settlements.length;
    },
    stop: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
  async function sendToEach(type: string): Promise<void> {
    const deliveries = Array.from({ length: tenants }, (_, n) => ({
      received: createMessage({
        producer: "shop",
        tenant: tenantOf(n),
        id: randomUUID(),
        key: "1",
        type,
        payload: "{}",
      }),
      redelivered: false,
    }));
    await (await intake).deliver(deliveries);
  }
  return { source, sendToEach, acknowledged: (): number => acknowledged };
}

const rounded = (value: number): number => Math.round(value * 10) / 10;
