import "reflect-metadata";
import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { Inject, Injectable, type Provider } from "@nestjs/common";
import { Test } from "@nestjs/testing";
import {
  byType,
  defineConsumer,
  sent,
  sql,
  type Consumer,
  type HandlerContext,
  type Message,
} from "../../src/index.ts";
import { ConsumerModule, ConsumerService, injected, withProviders } from "../../src/nestjs.ts";
import { replayRoute } from "../../src/consumer/replay-route.ts";
import type { DeliveryContext } from "../../src/relay/destination.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { message, shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { resultOf } from "../support/failed-call.ts";

@Injectable()
class Books {
  @Inject("prefix") private readonly prefix!: string;
  readonly mails: string[] = [];

  book({ id }: Message, _context: HandlerContext) {
    return sql`insert into booking (entry) values (${this.prefix + id})`;
  }

  mail({ id }: Effect, _context: DeliveryContext) {
    return sent(this.mails.push(this.prefix + id));
  }

  destination() {
    return { deliver: wrapped(this.mail.bind(this)) };
  }
}

const books = (prefix: string): Provider[] => [Books, { provide: "prefix", useValue: prefix }];

/** A testing module whose `init` has not been called. */
async function compiled(t: TestContext, consumer: Consumer, providers: Provider[]) {
  const imports = [ConsumerModule.forRoot({ consumer, run: false })];
  const module = await Test.createTestingModule({ imports, providers }).compile();
  // Nest repeats the error of a failed start.
  onTestEnd(t, () => module.close().catch(() => undefined));
  return { module, own: () => module.get<ConsumerService>(ConsumerService).consumer };
}

const wrapped =
  <Subject, Context, Result>(inner: (subject: Subject, context: Context) => Result) =>
  async (subject: Subject, context: Context): Promise<Awaited<Result>> => {
    await Promise.resolve();
    return await inner(subject, { ...context });
  };

const [book, mail] = [injected(Books, "book"), injected(Books, "mail")];
const due = { timeLimitMs: 60_000 };

test("a wrapped handler calls the providers of its own application", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const consumer = defineConsumer({
    ...options,
    routes: {
      plain: { handler: wrapped(book) },
      typed: { handler: wrapped(byType({ paid: book }, { others: "ignore" })) },
      many: { handler: { handleBatch: (all, context) => all.map((one) => book(one, context)) } },
    },
  });
  const [a, b] = [await compiled(t, consumer, books("a: ")), await compiled(t, consumer, books("b: "))];
  await Promise.all([a.module.init(), b.module.init()]);
  await a.own().route("plain").process(message("1"));
  await b.own().route("plain").process(message("2"));
  const typed = a.own().route("typed");
  await typed.process({ ...message("3"), type: "paid" });
  await closing(withProviders(consumer, b.module)).route("many").process(message("4"));
  assert.deepEqual(await bookings(), ["a: 1", "b: 2", "a: 3", "b: 4"]);
});

test("a destination calls the providers of its own application", async (t) => {
  const { options } = await shop(t);
  class Counter {
    #count = 0;
    deliver = () => sent(++this.#count);
    recipientOf(): string {
      return String(this.#count);
    }
    get count(): number {
      return this.#count;
    }
  }
  const counter = new Counter();
  const destinations = {
    bare: mail,
    own: { deliver: mail, concurrency: 1 },
    made: { via: injected(Books, "destination") },
    wrapped: wrapped(mail),
    inside: { deliver: wrapped(mail) },
    counter,
  };
  const consumer = defineConsumer({
    ...options,
    routes: {
      all: {
        handler({ id }, { outbox }) {
          for (const destination of Object.keys(destinations) as "bare"[])
            outbox.send({ destination, id: `${destination} ${id}`, json: {} });
        },
      },
    },
    destinations,
  });
  const apps = { a: await compiled(t, consumer, books("a: ")), b: await compiled(t, consumer, books("b: ")) };
  for (const [name, { module, own }] of Object.entries(apps)) {
    await own().route("all").process(message(name));
    await own().runDue(due);
    assert.deepEqual(
      module.get(Books).mails.toSorted(),
      ["bare", "inside", "made", "own", "wrapped"].map((one) => `${name}: ${one} ${name}`),
    );
  }
  assert.equal(counter.count, 2);
  await assert.rejects((await compiled(t, consumer, [])).module.init(), /Books\.mail cannot handle/);
});

test("a testing module that was only compiled applies messages, and keeps its consumer after init", async (t) => {
  const { options, bookings } = await shop(t);
  const consumer = defineConsumer({ ...options, routes: { direct: { handler: book } } });
  const early: Provider = {
    provide: "early",
    inject: [ConsumerService],
    useFactory: (service: ConsumerService) => service.consumer,
  };
  const { module, own } = await compiled(t, consumer, [early, ...books("a: ")]);
  await own().route("direct").process(message("1"));
  await module.init();
  assert.equal(module.get("early"), own());
  await own().route("direct").process(message("2"));
  assert.deepEqual(await bookings(), ["a: 1", "a: 2"]);
});

test("a message waits while the provider of a wrapped handler is missing", async (t) => {
  const { options, closing, admin } = await shop(t);
  const retry = { maxAttempts: 1, maxOutageMs: 0 };
  const consumer = closing(
    defineConsumer({ ...options, retry, routes: { one: { handler: wrapped(book) } } }),
  );
  const { module, own } = await compiled(t, consumer, []);
  await module.init();
  for (const [one, text] of [
    [consumer, /withProviders/],
    [own(), /must be a provider of a module/],
  ] as const) {
    const { settle, error } = await (one as Consumer).route("one").process(message("1")).catch(resultOf);
    assert.equal(settle, "retry");
    assert.match(String(error), text);
  }
  assert.equal(await admin.countQuarantine(), 0);
});

test("without NestJS, a destination that needs a provider uses up no attempt", async (t) => {
  const { options, closing, admin } = await shop(t);
  const declare = (email: Parameters<typeof defineConsumer>[0]["destinations"] & object) =>
    closing(
      defineConsumer({
        ...options,
        routes: { one: { handler: ({ id }, { outbox }) => void outbox.send({ ...effect, id }) } },
        destinations: email,
      }),
    );
  const effect = { destination: "email", json: {} };
  const refusal = { code: "invalid-option", message: /destinations\.email.* needs Books\./ };
  for (const email of [mail, { deliver: mail }, { via: injected(Books, "destination") }])
    await assert.rejects(declare({ email }).runDue(due), refusal);

  // Other effects need no provider, so the failure of the first does not look like an outage.
  let calls = 0;
  const deliver: typeof mail = (one, context) => (one.id === "1" ? (calls++, mail(one, context)) : sent());
  const hidden = declare({ email: { deliver, retry: { maxAttempts: 1, delayMs: 10, maxDelayMs: 10 } } });
  const service = await hidden.start({ port: false, signals: false });
  let id = 0;
  await until(async () => {
    await hidden.route("one").process(message(String(++id)));
    return calls > 3 || (await admin.countQuarantine()) > 0;
  });
  await service.stop();
  assert.equal(await admin.countQuarantine(), 0);
});

test(
  "without NestJS, a replay ends at the first call of a wrapped handler",
  { timeout: 20_000 },
  async (t) => {
    const { options, closing, admin } = await shop(t);
    const retry = { maxAttempts: 1 };
    const consumer = closing(
      defineConsumer({ ...options, retry, routes: { one: { history: "1d", handler: wrapped(book) } } }),
    );
    const { module, own } = await compiled(t, consumer, books("a: "));
    await own().route("one").process(message("1"));
    const again = (one: Consumer) => {
      const policy = { kind: "rebuild", consumer: "shop-2", of: "shop" } as const;
      const given = { route: "one", source: { history: true }, policy, allowSameHandler: true } as const;
      const running = replayRoute({ ...given, consumer: one, by: "ada", why: "a test" });
      onTestEnd(t, async () => void (await running.stop().catch(() => undefined)));
      return running.finished;
    };
    await assert.rejects(again(consumer), { code: "provider-missing", message: /needs Books\.book/ });
    assert.equal(await admin.countQuarantine(), 0);
    assert.equal((await again(closing(withProviders(consumer, module)))).ended, "done");
  },
);
