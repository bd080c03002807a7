import "reflect-metadata";
import assert from "node:assert/strict";
import type { IncomingMessage, ServerResponse } from "node:http";
import test, { type TestContext } from "node:test";
import { Controller, Inject, Injectable, Module, Post, Req, Res, type Provider } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { Webhook } from "standardwebhooks";
import { z } from "zod";
import { byType, defineConsumer, formats, sent, sql, type Message, type Source } from "../../src/index.ts";
import {
  ConsumerModule,
  ConsumerService,
  injected,
  withProviders,
  type ConsumerModuleOptions,
} from "../../src/nestjs.ts";
import { message, secret, shop } from "../consumer/support.ts";
import { listSource } from "../inbox/waiting/support.ts";
import { message as listed } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { gate, until } from "../support/wait.ts";
import { resultOf } from "../support/failed-call.ts";

const Paid = z.object({ cents: z.int() });

@Injectable()
class Books {
  @Inject("prefix") private readonly prefix!: string;
  before: () => Promise<void> = () => Promise.resolve();

  async any({ id }: Message) {
    await this.before();
    return sql`insert into booking (entry) values (${this.prefix + id})`;
  }

  paid({ data }: Message<z.infer<typeof Paid>>) {
    return sql`insert into booking (entry) values (${this.prefix + String(data.cents)})`;
  }
}

@Controller()
class Api {
  @Inject(ConsumerService) private readonly service!: ConsumerService;

  @Post("bank")
  bank(@Req() request: IncomingMessage, @Res() response: ServerResponse): void {
    this.service.webhook("bank", request, response);
  }
}

const books: Provider[] = [Books, { provide: "prefix", useValue: "nest: " }];

async function start(t: TestContext, options: ConsumerModuleOptions, providers = books) {
  @Module({ imports: [ConsumerModule.forRoot(options)], controllers: [Api], providers })
  class App {}
  const app = await NestFactory.create(App, { logger: false, rawBody: true, abortOnError: false });
  // Nest repeats the error of a failed start.
  onTestEnd(t, () => app.close().catch(() => undefined));
  await app.listen(0, "127.0.0.1");
  const url = await app.getUrl();
  const post = async (id: string): Promise<number> => {
    const [body, now] = ['{ "type": "paid" }', new Date()];
    const headers = {
      "content-type": "application/json",
      connection: "close",
      "webhook-id": id,
      "webhook-timestamp": String(Math.floor(now.getTime() / 1_000)),
      "webhook-signature": new Webhook(secret).sign(id, now, body),
    };
    return (await fetch(`${url}/bank`, { method: "POST", headers, body })).status;
  };
  return { app, post, service: app.get<ConsumerService>(ConsumerService) };
}

const typed = byType(
  { paid: { validate: Paid, handler: injected(Books, "paid") } },
  { others: injected(Books, "any") },
);

test("the module runs all routes with the application's providers and pool, and finishes a webhook when it closes", async (t) => {
  const { options, pool, booked, bookings } = await shop(t);
  const mails: string[] = [];
  const consumer = defineConsumer({
    ...options,
    pool: () => assert.fail("The application has a pool."),
    routes: {
      bank: {
        webhook: { verify: { scheme: "standard-webhooks", secret } },
        format: formats.standardWebhooks({ producer: "bank" }),
        handler: injected(Books, "any"),
      },
      typed: { handler: typed },
      mail: { handler: (_, { outbox }) => void outbox.send({ destination: "email", id: "e1", json: {} }) },
    },
    destinations: { email: { deliver: ({ id }) => sent(mails.push(id)) } },
  });
  const { app, post, service } = await start(t, { consumer, pool });
  assert.ok((await post("w1")) < 300 && (await post("w1")) < 300);
  // A webhook that cannot begin in time is answered before it is applied.
  await booked(1);
  await service.consumer.route("typed").accept({ ...message("t1"), type: "paid", payload: '{"cents":5}' });
  await service.consumer.route("mail").accept(message("m1"));
  assert.deepEqual(await booked(2), ["nest: w1", "nest: 5"]);
  await until(() => mails.length === 1);
  assert.equal((await service.health())["shop"]!.status, "up");

  const [begun, mayCommit] = [gate(), gate()];
  app.get(Books).before = () => (begun.open(), mayCommit.opened);
  const inHand = post("w2");
  await begun.opened;
  const closed = app.close();
  await until(async () => (await post("w1")) === 503);
  mayCommit.open();
  assert.ok((await inHand) < 300);
  await closed;
  assert.deepEqual(await bookings(), ["nest: w1", "nest: 5", "nest: w2"]);
});

test("the application goes on while a broker is away, and reads from it when it is back", async (t) => {
  const { options, booked } = await shop(t);
  let away = true;
  const source = (): Source => {
    const list = { ...listSource([listed("p1")]), temporary: false };
    return away ? { ...list, start: () => Promise.reject(new Error("no broker")) } : list;
  };
  const consumer = defineConsumer({
    ...options,
    routes: { payments: { source, handler: injected(Books, "any") } },
  });
  const { service } = await start(t, { consumer });
  await until(async () => (await service.health())["shop"]!.status === "down");
  away = false;
  assert.deepEqual(await booked(1), ["nest: p1"]);
});

test("without its provider, a handler is refused and no message counts as failed", async (t) => {
  const { options, closing, admin, booked } = await shop(t);
  const hidden = injected(Books, "any");
  const consumer = closing(
    defineConsumer({
      ...options,
      retry: { maxAttempts: 1, maxOutageMs: 0 },
      routes: {
        direct: { validate: Paid, handler: injected(Books, "paid") },
        typed: { handler: typed },
        hidden: { handler: (one) => hidden(one) },
        // @ts-expect-error The method needs `cents`.
        unfit: { validate: z.object({ euros: z.int() }), handler: injected(Books, "paid") },
      },
    }),
  );
  await consumer.route("typed").accept({ ...message("t1"), type: "other" });
  const refusal = { code: "invalid-option", message: /The handler needs Books\.paid/ };
  await assert.rejects(consumer.route("direct").process(message("d1")), refusal);
  await assert.rejects(consumer.route("typed").dryRun(message("d1")), refusal);
  await assert.rejects(consumer.runDue({ timeLimitMs: 60_000 }), refusal);
  await assert.rejects(consumer.start({ port: false, signals: false }), refusal);
  for (let tries = 0; tries < 2; tries++) {
    const { settle, error } = await consumer.route("hidden").process(message("h1")).catch(resultOf);
    assert.equal(settle, "retry");
    assert.match(String(error), /must be a route's handler/);
  }
  assert.equal(await admin.countQuarantine(), 0);
  await assert.rejects(start(t, { consumer }, []), /Books\.paid cannot handle messages/);

  const { app } = await start(t, { consumer, run: false });
  await closing(withProviders(consumer, app)).runDue({ timeLimitMs: 60_000 });
  assert.deepEqual(await booked(1), ["nest: t1"]);
});
