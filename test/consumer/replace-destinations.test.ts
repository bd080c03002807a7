import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { definitionOf } from "../../src/consumer/define-consumer.ts";
import { defineConsumer, sent, type Consumer } from "../../src/index.ts";
import type { Effect } from "../../src/relay.ts";
import { books, message, shop } from "./support.ts";

const Mail = z.object({ to: z.string() });
const Reminder = z.object({ invoice: z.string() });
const real = () => assert.fail("The real destination was called.");
const fake = () => sent();
const kept = { validate: Mail, history: "30d", failureRoute: "failed" } as const;
const retry = { maxAttempts: 3 };

const declared = defineConsumer({
  name: "shop",
  pool: () => assert.fail(),
  routes: { failed: { handler: books("failed") }, remind: { validate: Reminder, handler: books("remind") } },
  destinations: {
    email: { ...kept, retry, deliver: real },
    crm: { ...kept, via: real },
    later: { route: "remind", failureRoute: "failed" },
    log: real,
  },
});
const destinationsOf = (consumer: Consumer) => definitionOf(consumer).destinations!;

test("with replaces the destinations that it names, and the relay still sends to the others", async (t) => {
  const { options, closing } = await shop(t);
  const calls: string[] = [];
  const noting = (name: string) => () => sent(calls.push(name));
  const consumer = defineConsumer({
    ...options,
    routes: {
      orders: {
        handler(_, { outbox }) {
          outbox.send({ destination: "email", json: { to: "ann" } });
          outbox.send({ destination: "crm", json: {} });
          outbox.send({ destination: "log", json: {} });
        },
      },
    },
    destinations: { email: { validate: Mail, deliver: real }, crm: { via: real }, log: noting("log") },
  });
  const changed = closing(
    consumer
      .with({ destinations: { email: (effect) => sent(calls.push(effect.json().to)) } })
      .with({ destinations: { crm: noting("crm") } }),
  );
  await changed.route("orders").process(message("o1"));
  await changed.runDue({ timeLimitMs: 120_000 });
  assert.deepEqual(calls.toSorted(), ["ann", "crm", "log"]);
  const unfit = { id: "a", destination: "email", json: { to: 1 } } as const;
  // @ts-expect-error -- not its body
  await assert.rejects(changed.outbox.send({}, unfit), { code: "invalid-effect" });
});

test("a replacement keeps the options that it does not state, and the first consumer stays as it is", () => {
  const before = { ...destinationsOf(declared) };
  const all = declared.with({ destinations: { email: fake, crm: fake, later: fake, log: fake } });
  assert.deepEqual(destinationsOf(all), {
    email: { ...kept, retry, deliver: fake },
    crm: { ...kept, deliver: fake },
    later: { validate: Reminder, failureRoute: "failed", deliver: fake },
    log: fake,
  });
  const via = () => ({ deliver: async () => sent() });
  const some = declared.with({ destinations: { email: { via }, crm: { deliver: fake, history: "1d" } } });
  assert.deepEqual(destinationsOf(some), {
    ...before,
    email: { ...kept, via },
    crm: { ...kept, history: "1d", deliver: fake },
  });
  assert.deepEqual(destinationsOf(declared.with({ destinations: undefined })), before);
  assert.deepEqual(destinationsOf(declared), before);
});

test("an instance of a class can replace a destination, and can be replaced", async (t) => {
  class Mailer {
    readonly #ids: string[] = [];
    get ids() {
      return this.#ids;
    }
    get validate() {
      return Mail;
    }
    recipientOf() {
      return String(this.#ids.length);
    }
    deliver({ id }: Effect) {
      return sent(this.#ids.push(id));
    }
  }
  const { options, closing } = await shop(t);
  const [first, second] = [new Mailer(), new Mailer()];
  const consumer = defineConsumer({
    ...options,
    routes: {
      orders: {
        handler: ({ id }, { outbox }) => void outbox.send({ destination: "email", id, json: { to: "ann" } }),
      },
    },
    destinations: { email: first },
  });
  for (const [id, email] of Object.entries({ a: second, b: fake })) {
    const changed = closing(consumer.with({ destinations: { email } }));
    await changed.route("orders").process(message(id));
    assert.equal((await changed.runDue({ timeLimitMs: 120_000 })).effects.sent, 1);
    assert.equal(Reflect.get(destinationsOf(changed)["email"]!, "validate"), Mail);
  }
  assert.deepEqual([first.ids, second.ids], [[], ["a"]]);
});

test("with refuses an unknown name or option, and a replacement that has no function", () => {
  for (const [destinations, message] of [
    [{ emial: fake }, /There is no option destinations\.emial\. Did you mean email\?/],
    [{ email: { deliver: fake, vaildate: Mail } }, /destinations\.email: There is no option vaildate/],
    [{ email: { retry } }, /destinations\.email: A destination needs/],
    [{ email: undefined }, /destinations\.email: A destination needs/],
    [{ log: undefined }, /destinations\.log: A destination needs/],
  ] as const)
    assert.throws(() => declared.with({ destinations } as never), { code: "invalid-option", message });
});
