// An erasure follows an effect to the message that a route destination makes of it, and on to that message's effects.
import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import {
  defineConsumer,
  PermanentError,
  refused,
  sent,
  type ErasedMatching,
  type MessageHandler,
} from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { shop } from "../consumer/support.ts";
import { ann, email, leftIn } from "./erase-support.ts";

const street = "Rose Lane 4";
const dayMs = 86_400_000;

/** What a handler does with a payload: it fails, calls an erasure, or sends effects, whose payloads are steps too. */
interface Step {
  readonly text?: string;
  readonly fails?: true;
  readonly erases?: true;
  readonly sends?: readonly {
    destination: string;
    id?: string;
    key?: string;
    delayMs?: number;
    json: Step;
  }[];
}

async function chains(t: TestContext, { orders = {}, later = {} } = {}) {
  const { url, pool, admin, options, closing } = await shop(t);
  const results: ErasedMatching[] = [];
  const handler: MessageHandler = async (message, { outbox, tx }) => {
    const { fails, erases, sends = [] } = message.json() as Step;
    if (fails) throw new PermanentError("The order is unknown.");
    for (const effect of sends) outbox.send(effect);
    await tx.query("select");
    if (erases) results.push(await admin.eraseMatching("shop", { text: email }, ann, { atMost: 9 }));
  };
  const consumer = closing(
    defineConsumer({
      ...options,
      maxTransactionMs: 60_000,
      routes: {
        orders: { history: "7d", handler, ...orders },
        later: { history: "7d", handler, ...later },
        unsent: { history: "7d", handler() {} },
      },
      destinations: {
        later: { route: "later" },
        "later@night": { route: "later" },
        mail: { history: "7d", deliver: () => sent() },
        post: { failureRoute: "unsent", deliver: () => refused(new Error("No such address.")) },
      },
    }),
  );
  const inbox = (words: string) => runHere(`${words} --why asked`.split(" "), { env: { DATABASE_URL: url } });
  return {
    admin,
    results,
    inbox,
    erase: (words: string) => inbox(`erase --consumer shop ${words}`),
    left: (text = street) => leftIn(pool, text),
    /** Processes orders, and all that follows from them at once. */
    async order(steps: Record<string, Step>) {
      const messages = Object.entries(steps).map(([id, json]) => ({ producer: "web", id, json }));
      await consumer.route("orders").processBatch(messages);
      for (let round = 0; round < 4; round++) await consumer.runDue({ timeLimitMs: 120_000 });
    },
  };
}

const to = (destination: string, id: string | undefined, json: Step, more = {}): Step => ({
  sends: [{ destination, ...(id && { id }), json, ...more }],
});
const janes = (step: Step) => ({ jane: { ...step, text: email } });
const shared = { lanes: 1, transactions: "shared" };
const others = Object.fromEntries(Array.from({ length: 8 }, (_, n) => [`other-${n}`, {}]));
const bobs = { bob: to("later", "t/bob", { text: "Bob's street" }) };

for (const words of ["jane --producer web", `--text ${email} --at-most 1`]) {
  for (const [where, step, later] of [
    ["in the route's history", { text: street }, {}],
    ["in quarantine", { text: street, fails: true }, {}],
    ["only in its email", to("mail", undefined, { text: street }), { history: undefined }],
  ] as const)
    test(`erase ${words} lists the effect of a shared transaction whose text is ${where}`, async (t) => {
      const { order, erase, left } = await chains(t, { orders: shared, later });
      await order({ ...others, ...janes(to("later", "t/jane", step)), ...bobs });
      const [before, bobsBefore] = [await left(), await left("Bob's street")];
      const first = await erase(words);
      assert.equal(first.code, 3);
      assert.match(first.stderr, /--effect none: .*later\/t\/jane/);
      assert.notDeepEqual(before, []);
      assert.equal((await erase(`${words} --effect later/t/jane --discard`)).code, 0);
      assert.deepEqual([await left(), await left("Bob's street")], [[], bobsBefore]);
    });

  test(`erase ${words} asks nothing about a shared transaction if the route has kept and requested nothing`, async (t) => {
    const { order, erase, left } = await chains(t, { orders: shared, later: { history: undefined } });
    await order({ ...others, ...janes(to("later", "t/jane", { text: street })), ...bobs });
    assert.deepEqual([(await erase(words)).code, await left()], [0, []]);
  });

  test(`erase ${words} refuses another customer's effect that is a message by now`, async (t) => {
    const { order, erase, left } = await chains(t);
    await order(janes({}));
    await order(bobs);
    const { code, stderr } = await erase(`${words} --effect later/t/bob`);
    assert.equal(code, 2);
    assert.match(stderr, /belong to other messages/);
    assert.deepEqual(await left("Bob's street"), ["inbox.inbox_history"]);
  });

  for (const id of ["t/jane", undefined])
    test(`erase ${words} reaches the email at the end of a chain with ${id ? "given" : "derived"} ids`, async (t) => {
      const { order, erase, left } = await chains(t, { later: { history: undefined } });
      await order(janes(to("later", id, to("later@night", id, to("mail", id, { text: street })))));
      await order({ bob: to("later", "t/bob", to("mail", "t/bob", { text: "Bob's street" })) });
      assert.equal((await erase(words)).code, 0);
      assert.deepEqual([await left(), await left("Bob's street")], [[], ["inbox.inbox_history"]]);
    });

  test(`erase ${words} waits for the email at the end of a chain`, async (t) => {
    const { order, erase, inbox, left } = await chains(t);
    await order(janes(to("later", "t/jane", to("mail", "m/jane", { text: street }, { delayMs: dayMs }))));
    const early = await erase(words);
    assert.equal(early.code, 3);
    assert.match(early.stderr, /not sent yet.*mail\/m\/jane/);
    assert.equal((await inbox("cancel m/jane --destination mail")).code, 0);
    assert.equal((await erase(words)).code, 0);
    assert.deepEqual([await left(), await left(email)], [[], []]);
  });

  test(`erase ${words} discards an effect's message in quarantine only if the effect is named`, async (t) => {
    const { order, erase, left, admin } = await chains(t);
    await order(janes(to("later", "t/jane", { text: street, fails: true })));
    await order({ bob: to("later", "t/bob", { fails: true }) });
    const early = await erase(words);
    assert.equal(early.code, 3);
    assert.match(early.stderr, /--discard.*t\/jane|t\/jane.*--discard/);
    const unnamed = await erase(`${words} --discard`);
    assert.match(unnamed.stderr, /--effect none: later\/t\/jane\./);
    assert.deepEqual([unnamed.code, await admin.countQuarantine()], [3, 2]);
    assert.equal((await erase(`${words} --discard --effect later/t/jane`)).code, 0);
    assert.deepEqual([await left(), await left(email), await admin.countQuarantine()], [[], [], 1]);
  });

  for (const destination of ["mail", "later@night"])
    test(`erase ${words} spares the other customers of a job that has sent each an effect to ${destination}`, async (t) => {
      const { order, erase, left, admin } = await chains(t);
      const sends = ["Bob", "Eve"].map((name) => ({
        destination,
        json: { text: `${name}'s bill`, fails: true as const },
      }));
      await order(janes(to("later", "settle", { sends })));
      const before = [await left("Bob's bill"), await admin.countQuarantine()];
      const first = await erase(`${words} --discard`);
      assert.match(first.stderr, /--effect none: later\/settle\./);
      assert.deepEqual([first.code, (await erase(`${words} --discard --effect none`)).code], [3, 0]);
      assert.deepEqual([await left("Bob's bill"), await admin.countQuarantine()], before);
    });

  const night = (day: number, next: Step): Step => ({
    sends: [{ destination: "mail", json: { text: `Report ${day}` } }, ...next.sends!],
  });
  const third = to("later", "night/3", {}, { delayMs: dayMs });
  for (const [chain, step] of [
    ["to itself", night(1, to("later", "night/2", night(2, third)))],
    ["by another destination", night(1, to("later@night", "night/2", night(2, third)))],
  ] as const)
    test(`erase ${words} neither erases nor waits for a nightly job that leads ${chain}`, async (t) => {
      const { order, erase, admin } = await chains(t);
      await order(janes(to("later", "night/1", step)));
      const first = await erase(`${words} --dry-run`);
      assert.equal(first.code, 3);
      assert.match(first.stderr, /--effect none: later\/night\/1\./);
      assert.doesNotMatch(first.stderr, /not sent yet/);
      const { code, stdout } = await erase(`${words} --effect none --discard --json`);
      const result = JSON.parse(stdout) as { history?: number; erased?: { history: number } };
      assert.deepEqual([code, (result.erased ?? result).history], [0, 1]);
      assert.equal(await admin.countWaiting({ destination: "later" }), 1);
    });

  test(`erase ${words} follows a second reminder once the first is named`, async (t) => {
    const { order, erase, left } = await chains(t);
    await order(janes(to("later", "first", to("later", "second", to("mail", undefined, { text: street })))));
    assert.match((await erase(words)).stderr, /--effect none: later\/first\./);
    assert.equal((await erase(`${words} --effect later/first`)).code, 0);
    assert.deepEqual(await left(), []);
  });
}

for (const history of [undefined, "7d"])
  test(`a route destination's handler erases the message that led to it, with history ${history}`, async (t) => {
    const { order, results, erase, left } = await chains(t, { later: { history } });
    await order(janes(to("later", "redact", { erases: true })));
    assert.deepEqual(
      results.map(({ isComplete }) => isComplete),
      [history === undefined],
    );
    if (history) assert.equal((await erase(`--text ${email} --at-most 1`)).code, 0);
    assert.deepEqual(await left(email), []);
  });

for (const words of ["--key customer-4711", "--text customer-4711", "--text letter/17"])
  test(`erase ${words} reaches the message for a failureRoute`, async (t) => {
    const { order, erase, inbox, left } = await chains(t);
    await order({ jane: to("post", "letter/17", {}, { key: "customer-4711" }) });
    assert.equal((await inbox("quarantine discard 1")).code, 0);
    assert.notDeepEqual(await left("mayHaveArrived"), []);
    const { code, stderr } = await erase(`${words} --at-most 3`);
    assert.deepEqual(await left("mayHaveArrived"), []);
    const keepsKey = words.endsWith("customer-4711");
    assert.deepEqual(
      [code, /Stays until a relay has run/.test(stderr)],
      [keepsKey ? 3 : 0, keepsKey],
      stderr,
    );
    await order({});
    assert.equal((await erase(`${words} --at-most 3`)).code, 0);
  });
