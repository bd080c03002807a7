import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { declared } from "../../src/options/rules.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { again, isDoubtful, kindOf, sent } from "../../src/relay/answer.ts";
import { createLog } from "../../src/observe/log.ts";
import type { Destination } from "../../src/relay/destination.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { inferredAnswer, type DeclaredResult } from "../../src/relay/result.ts";
import { testOutbox } from "../outbox/support.ts";
import { keepLog } from "../support/log.ts";
import { effect } from "./support.ts";

const failure = { data: null, error: { message: "The key re_secret is wrong." } };
const values: Readonly<Record<string, () => unknown>> = {
  nothing: () => undefined,
  answer: () => sent("kept"),
  later: () => again("Not now.", { afterMs: 3_600_000 }),
  thrown: () => Promise.reject(new Error("Down.")),
  client: () => failure,
  response: () => new Response("re_secret"),
  yes: () => true,
  null: () => null,
};

class Mailer {
  readonly rateLimit = { max: 1_000 };
  readonly #values = values;
  deliver({ id }: Effect): unknown {
    return this.#values[id]!();
  }
}

const forms = { bare: ({ id }: Effect) => values[id]!(), "with options": new Mailer() as Destination };

for (const [form, there] of Object.entries(forms))
  test(`in a declared relay, a function's result has one meaning: ${form}`, async (t) => {
    const place = await testOutbox(t);
    const effects = Object.keys(values).map((id) => effect(id));
    await place.commit((client) => place.outbox.sendAll(client, effects));
    const { logger, logged: lines } = keepLog();
    const options = { store: place.store, destinations: { there }, logger, [declared]: true };
    await createRelay(options).start({ once: true });
    assert.deepEqual([...new Set(await place.attempts())].sort(), [
      "answer: sent",
      "client: ambiguous",
      "later: failed",
      "nothing: ambiguous",
      "null: ambiguous",
      "response: ambiguous",
      "thrown: ambiguous",
      "yes: ambiguous",
    ]);
    const entries = await createAdmin({ store: place.store }).listQuarantine();
    assert.deepEqual(entries.map(({ messageId }) => messageId).sort(), [
      "client",
      "nothing",
      "null",
      "response",
      "yes",
    ]);
    for (const { code, error } of entries) {
      assert.equal(code, "destination-unclear");
      assert.match(
        error ?? "",
        /^The effect may have arrived\. The function returned .* return sent\(result\)/,
      );
    }
    assert.doesNotMatch(JSON.stringify([lines, entries]), /re_secret/);
  });

test("a client's own result does not compile as a declared result", () => {
  const fit: (() => DeclaredResult)[] = [() => sent(), () => Promise.resolve(sent())];
  // @ts-expect-error It may have ignored a failure.
  const silent: () => DeclaredResult = () => Promise.resolve();
  // @ts-expect-error It may report a failure.
  const later: () => DeclaredResult = () => Promise.resolve(failure);
  // @ts-expect-error So may this.
  const now: () => DeclaredResult = () => false;
  assert.equal([...fit, silent, later, now].length, 5);
});

test("outside a declared relay, only a plain report of a failure keeps a value from counting as sent", () => {
  const log = createLog(keepLog().logger);
  const failures = [
    failure,
    { error: "x" },
    { ok: false },
    { success: false },
    { statusCode: 500 },
    new Error(),
  ];
  for (const value of failures) assert.ok(isDoubtful(inferredAnswer(value, "there", log)));
  const others = [
    ...[
      false,
      null,
      500,
      "error",
      [],
      { status: "failed" },
      { status: 202 },
      { data: { id: 1 }, error: null },
    ],
    ...[
      { id: "a", error: "late" },
      { ok: true, status: 404 },
      { data: 0, error: "partial" },
    ],
    new Response(null, { status: 302 }),
  ];
  for (const value of others) assert.equal(kindOf(inferredAnswer(value, "there", log)), "sent");
});

test("such a failure is sent once, keeps its value, holds up nothing, and is warned of once", async (t) => {
  const place = await testOutbox(t);
  const { logger, logged: lines } = keepLog();
  const calls: string[] = [];
  const there = ({ id }: Effect) => (calls.push(id), id === "a" ? failure : { data: id });
  const relay = createRelay({ store: place.store, destinations: { there }, logger });
  for (const id of ["a", "b", "c"]) {
    await place.commit((client) => place.outbox.send(client, effect(id, { key: "k" })));
    await relay.start({ once: true });
  }
  assert.deepEqual(calls, ["a", "b", "c"]);
  assert.deepEqual(await place.attempts(), ["a: ambiguous", "b: sent", "c: sent"]);
  assert.equal(lines.filter((line) => line.includes('destination "there" returns a value')).length, 1);
  assert.doesNotMatch(lines.join(), /re_secret/);
  const explained = await createAdmin({ store: place.store }).explain({ id: "a" });
  assert.match(JSON.stringify(explained), /re_secret/);
});
