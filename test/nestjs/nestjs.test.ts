import "reflect-metadata";
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import test from "node:test";
import { Controller, Get, Inject, Injectable, Module, Post, type DynamicModule } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { HealthCheckService, TerminusModule } from "@nestjs/terminus";
import type pg from "pg";
import {
  formats,
  ndjson,
  postgres,
  type HandlerContext,
  type Message,
  type Source,
} from "../../src/index.ts";
import { Inboxes, InboxHandler, InboxModule, type InboxModuleOptions } from "../../src/nestjs.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { exampleDatabase } from "../support/run-example.ts";
import { gate, until } from "../support/wait.ts";

interface Payment {
  readonly amount: number;
}

@Injectable()
class Payments {
  /** Called after the update of each payment. */
  beforeCommit: () => Promise<void> = async () => undefined;

  @InboxHandler({ consumer: "accounting", source: "payments" })
  async credit(message: Message<Payment>, { tx }: HandlerContext): Promise<void> {
    await tx.query("update account set balance = balance + $1", [(message.json() as Payment).amount]);
    await this.beforeCommit();
  }
}

@Controller()
class Api {
  @Inject(Inboxes) private readonly inboxes!: Inboxes;
  @Inject(HealthCheckService) private readonly health!: HealthCheckService;
  @Inject("pool") private readonly pool!: pg.Pool;

  @Get("health")
  check(): unknown {
    return this.health.check([() => this.inboxes.health()]);
  }

  @Post("mails")
  async askForMail(): Promise<unknown> {
    const client = await this.pool.connect();
    await client.query("begin");
    const { id } = await this.inboxes.outbox.send(client, {
      id: "m1",
      destination: "mail",
      payload: "{}",
    });
    await client.query("commit");
    client.release();
    return { id, consumer: this.inboxes.get("accounting").consumer };
  }
}

/** Starts an application whose messages come from `sources`. */
async function start(
  t: Scope,
  sources: InboxModuleOptions["sources"],
  providers: DynamicModule["providers"] = [Payments],
) {
  const { pool, schema } = await exampleDatabase(t);
  const errors: string[] = [];
  @Module({ providers: [{ provide: "pool", useValue: pool }], exports: ["pool"] })
  class Database {}
  @Module({
    imports: [
      Database,
      TerminusModule,
      InboxModule.forRootAsync({
        imports: [Database],
        inject: ["pool"],
        useFactory: (given: pg.Pool) => ({
          store: postgres(given, { schema }),
          outbox: { producer: "shop" },
          logger: {
            debug: () => undefined,
            info: () => undefined,
            warn: () => undefined,
            error: (text) => errors.push(text),
          },
          sources,
        }),
      }),
    ],
    controllers: [Api],
    providers,
  })
  class App {}
  const app = await NestFactory.create(App, { logger: false });
  onTestEnd(t, () => app.close());
  await app.listen(0, "127.0.0.1");
  const url = await app.getUrl();
  const balance = async (): Promise<number> =>
    (await pool.query<{ balance: number }>("select balance::int from account")).rows[0]!.balance;
  return { app, url, balance, errors };
}

const identity = formats.json({ idPath: "/id", producer: "shop" });

test("a Nest application applies duplicates once, tells its health, and finishes what is in hand when it closes", async (t) => {
  const lines = new Readable({ read: () => undefined });
  const send = (id: number): void => void lines.push(`{"id":${id},"amount":5}\n`);
  const { app, url, balance } = await start(t, { payments: () => ndjson({ from: lines, identity }) });
  for (const id of [1, 2, 1, 2]) send(id);
  await until(async () => (await balance()) === 10);

  const health = (await (await fetch(`${url}/health`)).json()) as object;
  assert.deepEqual(health, {
    status: "ok",
    info: { inbox: { status: "up", consumers: { accounting: "ok" } } },
    error: {},
    details: { inbox: { status: "up", consumers: { accounting: "ok" } } },
  });
  const mail = await fetch(`${url}/mails`, { method: "POST" });
  assert.deepEqual(await mail.json(), { id: "m1", consumer: "accounting" });

  const [begun, mayCommit] = [gate(), gate()];
  app.get(Payments).beforeCommit = () => {
    begun.open();
    return mayCommit.opened;
  };
  send(3);
  await begun.opened;
  const closed = app.close();
  setImmediate(mayCommit.open);
  await closed;
  assert.equal(await balance(), 15);
});

test("an application does not start if a handler has no source, or no consumer of its own", async (t) => {
  await assert.rejects(start(t, { orders: () => ndjson({ from: Readable.from([]), identity }) }), {
    code: "invalid-option",
    message:
      'Payments.credit reads from "payments", but the sources of InboxModule are: orders. Add it there.',
  });
  @Injectable()
  class Copy extends Payments {}
  await assert.rejects(
    start(t, {}, [Payments, Copy]),
    /Copy.credit and Payments.credit have the same consumer "accounting"/,
  );
});

test("an application goes on while a broker is away, and reads from it when it is back", async (t) => {
  let away = true;
  const payments = (): Source => {
    const source = ndjson({ from: Readable.from(['{"id":1,"amount":5}\n']), identity });
    return away ? { ...source, start: () => Promise.reject(new Error("no broker")) } : source;
  };
  const { url, balance, errors } = await start(t, { payments });
  await until(async () => (await fetch(`${url}/health`)).status === 503);
  away = false;
  await until(async () => (await balance()) === 5);
  assert.match(errors[0]!, /Consumer "accounting" has stopped, and starts again in 1 s: .*no broker/);
});
