import assert from "node:assert/strict";
import { test } from "node:test";
import { consumer, dayMs, pauseReachMs } from "../protocol.ts";
import type { Event, Journal, Sent } from "../world/journal.ts";
import { checkQuarantined, checkReplay, noteLate } from "./decisions.ts";
import { callOf, effectOf, entryOf, madeUp } from "./made-up.ts";
import type { View } from "./view.ts";
import { checkSafety, doubledPromise, lostPromise } from "./safety.ts";

type Change = (history: ReturnType<typeof madeUp>) => unknown;

const promisesIn = ({ violations }: Journal): string[] => [...new Set(violations.map((one) => one.promise))];

function brokenBy(change: Change): string[] {
  const history = madeUp();
  change(history);
  checkSafety(history);
  return promisesIn(history.journal);
}

const double: Change = ({ bookings }) =>
  bookings.push({ ...bookings[1]!, seen: 2, cached: "m2", stamp: null });
const swap: Change = ({ bookings }) => {
  const [first, second] = bookings.splice(0);
  bookings.push({ ...second!, seen: 0 }, { ...first!, seen: 1, cached: "m2" });
};

const killAt = ({ journal }: View, at: number): unknown =>
  journal.record({ kind: "kill", process: 1, from: at, to: at });

const faults: readonly (readonly [promise: string, how: string, Change])[] = [
  [lostPromise, "a booking is missing", ({ bookings }) => bookings.pop()],
  [
    lostPromise,
    "a conflict is dropped",
    ({ journal, m1 }) => journal.sent.set("other", { ...m1, text: "other", role: "conflict" }),
  ],
  [doubledPromise, "a message is booked twice", double],
  [
    "an ignored message is not booked",
    "it is booked",
    ({ m1 }) => Object.assign(m1.body, { type: "viewed" }),
  ],
  ...(["cancelled", "replaced"] as const).map(
    (answer) =>
      [
        "the answer to a cancellation or a replacement is true",
        `the first body arrives after "${answer}"`,
        (({ journal }) =>
          journal.changes.push({ effect: effectOf("m1"), kind: "replace", answer })) satisfies Change,
      ] as const,
  ),
  [
    "only a committed cancellation takes an effect back",
    "nobody has cancelled it",
    ({ owed }) => (owed[1]!.outcome = "cancelled"),
  ],
  [
    "all relays together keep a rate limit",
    "each relay has its own count",
    ({ setup, journal }) => {
      setup.rateLimit = true;
      for (let at = 0; at < 30; at++)
        journal.begun.push({ destination: "mail", tenant: "", process: at % 2, at });
    },
  ],
  ["decisions hold", "a discarded message is booked", ({ m1 }) => (m1.decision = { kind: "discard" })],
  [
    "decisions hold",
    "a discarded effect is sent",
    ({ journal }) => journal.discardedEffects.add("mail for m1 by books"),
  ],
  ["the first payload is applied, or its repair", "another is", ({ bookings }) => (bookings[0]!.amount = -1)],
  [
    "the first payload is applied, or its repair",
    "a repair is ignored",
    ({ m1 }) => (m1.decision = { kind: "repair", amount: 7 }),
  ],
  [
    "a message goes to the handler of its source",
    "another has it",
    ({ bookings }) => (bookings[0]!.way = "http"),
  ],
  ["keys keep their order", "a message is overtaken", (history) => [killAt(history, 12), swap(history)]],
  [
    "keys keep their order",
    "a version goes back",
    (history) => [Object.assign(history.setup, { protect: "versions", replicas: 2 }), swap(history)],
  ],
  [
    "a FIFO group keeps its order",
    "the message of another tenant overtakes",
    ({ setup, bookings, m1, m2 }) => {
      setup.broker = "sqs";
      Object.assign(m1, { body: { ...m1.body, tenant: "a", key: "orders/a/k" } });
      Object.assign(m2, { body: { ...m2.body, tenant: "b", key: "orders/b/k" } });
      Object.assign(bookings[1]!, { key: m2.body.key, at: 11 });
    },
  ],
  ["handlers of one key never overlap", "both see no row", ({ bookings }) => (bookings[1]!.seen = 0)],
  ["each message has its own time", "two have one", ({ bookings }) => (bookings[1]!.stamp = "second 1")],
  [
    "callbacks run before the next handler of their key",
    "one is late",
    ({ bookings }) => (bookings[1]!.cached = null),
  ],
  [
    "an effect has one identity",
    "a retry has another key",
    ({ journal }) => journal.calls.push({ ...callOf("m1", 300), key: "another" }),
  ],
  [
    "two effects have two identities",
    "they share a key",
    ({ journal }) => (journal.calls[1] = { ...callOf("m2", 200), key: "key of m1" }),
  ],
  [
    "only committed effects are sent, and none of a rebuild",
    "one of a rebuild arrives",
    ({ journal }) =>
      journal.calls.push({ ...callOf("m1", 300), key: "new", effect: effectOf("m1", "rebuild") }),
  ],
  [
    "an effect is recorded as sent only if it was confirmed",
    "its only call failed",
    ({ journal }) => (journal.calls[1] = callOf("m2", 200, 500)),
  ],
  [
    "an effect that expired did not arrive",
    "it did",
    ({ owed }) =>
      Object.assign(owed[1]!, { outcome: "expired", effect: { ...effectOf("m2"), lifetimeMs: 5 } }),
  ],
  [
    "only an effect with a lifetime expires",
    "another does",
    ({ owed, journal }) => [(owed[1]!.outcome = "expired"), journal.calls.pop()],
  ],
  [
    "no effect is sent before its delay",
    "it is",
    ({ journal }) =>
      (journal.calls[1] = { ...callOf("m2", 200), effect: { ...effectOf("m2"), delayMs: 500 } }),
  ],
  [
    "a paused consumer applies nothing",
    "it does",
    (history) => (history.pauses = [{ firstProcess: 2, begunAt: -5_000, endedAt: 100 }]),
  ],
  [
    "a paused consumer applies nothing",
    "a process that started in the pause does",
    (history) => (history.pauses = [{ firstProcess: 1, begunAt: -5_000, endedAt: 100 }]),
  ],
  [
    "a scheduled call says when work is due",
    "it leaves a retry, and says that nothing is due",
    ({ journal }) => [
      journal.failures.push({ id: "m2", way: "accept", process: 1, at: 5 }),
      journal.dueTimes.push({ process: 1, from: 4, to: 6, inMs: undefined }),
    ],
  ],
  [
    "keys keep their order",
    "one of two replicas gets both messages, and swaps them",
    (history) => [(history.setup.replicas = 2), swap(history)],
  ],
  [
    "a key waits for a decision",
    "the next message does not",
    ({ bookings, m1 }) => [
      bookings.splice(0, 2, { ...bookings[1]!, seen: 0 }),
      Object.assign(m1, {
        body: { ...m1.body, nature: "poison" },
        decision: { kind: "discard" },
        decidedAt: 100,
      }),
    ],
  ],
  [
    "one process keeps the order of its queue",
    "a message that was given back comes last",
    (history) => [(history.m1.takenAt = 90), swap(history)],
  ],
  [
    "effects of a key keep their order",
    "one is overtaken",
    ({ journal }) => (journal.calls[0] = callOf("m1", 300)),
  ],
  [
    "a broken handler does not fill the quarantine",
    "21 messages go there",
    ({ journal }) => [
      journal.outages.add("once"),
      Array.from({ length: 21 }, (_, n) => journal.exhausted.add(`m${n}`)),
    ],
  ],
  [
    "an effect that fails while others succeed uses up its attempts",
    "it fails seven times",
    ({ journal }) =>
      Array.from({ length: 7 }, () => journal.calls.push(callOf("m2", 300, 500), callOf("m1", 300))),
  ],
  [
    "an effect that fails while others succeed uses up its attempts",
    "it gets 403 seven times, each right after a success",
    ({ journal }) =>
      Array.from({ length: 7 }, () => journal.calls.push(callOf("m2", 300, 403), callOf("m1", 300))),
  ],
  [
    "no attempt begins after maxElapsedMs or the lifetime",
    "three do",
    ({ journal, setup }) => [
      (setup.maxElapsedMs = 500),
      journal.calls.push(...[300, 900, 950, 990].map((at) => callOf("m2", at, 500))),
    ],
  ],
];

for (const [promise, how, change] of faults)
  test(`the checker refuses a history that breaks "${promise}": ${how}`, () =>
    assert.deepEqual(brokenBy(change), [promise]));

test("the checker accepts what the promises allow", () => {
  const allowed: readonly Change[] = [
    () => undefined,
    (history) => [history.bookings.pop(), (history.waiting = new Set(["m2"]))],
    ({ bookings, entries, m2 }) => [bookings.pop(), entries.push(entryOf({ message: m2 }))],
    ({ bookings, m2 }) => [bookings.pop(), delete m2.acknowledgedAt],
    (history) => [(history.setup.protect = "idempotent"), double(history)],
    (history) => [(history.setup.order = "skip"), swap(history)],
    ({ journal }) => journal.calls.push(callOf("m1", 300)),
    ({ journal, m1 }) =>
      journal.sent.set("other", {
        ...m1,
        text: "other",
        role: "conflict",
        body: { ...m1.body, type: "viewed" },
      }),
  ];
  for (const change of allowed) assert.deepEqual(brokenBy(change), [], String(change));
});

test("the checker refuses an entry in quarantine that has no reason", () => {
  for (const code of [
    "payload-conflict",
    "no-identity",
    "malformed",
    "handler-rejected",
    "attempts-exhausted",
    "crashed",
    "late",
  ] as const) {
    const { journal, setup, m1 } = madeUp();
    checkQuarantined({ journal, setup }, m1, { code, error: "" });
    assert.deepEqual(promisesIn(journal), ["only what cannot be processed goes to quarantine"], code);
  }
  const { journal, setup, m1 } = madeUp();
  checkQuarantined({ journal, setup }, { ...m1, role: "conflict" }, { code: "payload-conflict", error: "" });
  assert.deepEqual(promisesIn(journal), []);
});

test("an effect may be in conflict only if its message runs again, after the effect was taken back", () => {
  function isAccepted(protect: "ids" | "idempotent", cancelled: string): boolean {
    const { journal, setup, m1 } = madeUp();
    journal.changes.push({ effect: effectOf(cancelled), kind: "cancel", answer: "cancelled" });
    checkQuarantined({ journal, setup: { ...setup, protect } }, m1, { code: "effect-conflict", error: "" });
    return journal.violations.length === 0;
  }
  assert.deepEqual(
    [isAccepted("idempotent", "m1"), isAccepted("idempotent", "m2"), isAccepted("ids", "m1")],
    [true, false, false],
  );
});

test("an original may be a conflict only if a late entry has its id", () => {
  function brokenWithLate(messageId: string): string[] {
    const { journal, setup, m1 } = madeUp();
    noteLate(journal, [
      { code: "payload-conflict", consumer, messageId: "m1" },
      { code: "late", consumer, messageId },
    ]);
    checkQuarantined({ journal, setup }, m1, { code: "payload-conflict", error: "" });
    return promisesIn(journal);
  }
  assert.deepEqual(brokenWithLate("m1"), []);
  assert.deepEqual(brokenWithLate("m2"), ["only what cannot be processed goes to quarantine"]);
});

test("a copy of an original may be a conflict in the default schema, but only if its id was sent with another payload", () => {
  function brokenIn(name: string, conflictId: string): string[] {
    const { journal, setup, m1 } = madeUp();
    journal.sent.set("other", { ...m1, role: "conflict", body: { ...m1.body, id: conflictId } });
    checkQuarantined({ journal, setup }, m1, { code: "payload-conflict", error: "", consumer: name });
    return promisesIn(journal);
  }
  const broken = ["only what cannot be processed goes to quarantine"];
  assert.deepEqual(brokenIn(`${consumer}@tenant_a`, "m1"), []);
  assert.deepEqual(brokenIn(`${consumer}@tenant_a`, "m2"), broken);
  assert.deepEqual(brokenIn(consumer, "m1"), broken);
});

test("the checker refuses a replay that leaves a message out, or that ignores a decision", () => {
  function brokenByReplay(booked: number, change: Change = () => undefined): string[] {
    const history = madeUp();
    const { journal, bookings: before } = history;
    change(history);
    const after = before.slice(0, booked).map((row) => ({ ...row, by: "rebuild" }));
    checkReplay(journal, {
      by: "rebuild",
      kind: "rebuild",
      messages: journal.originals(),
      before,
      after,
    });
    return promisesIn(journal);
  }
  assert.deepEqual(brokenByReplay(2), []);
  assert.deepEqual(brokenByReplay(1), ["a replay applies what the consumer has applied"]);
  const afterOutliving = (subject: string): string[] =>
    brokenByReplay(1, ({ journal }) => journal.record({ kind: "outlived", subject }));
  assert.deepEqual(afterOutliving("rebuild"), []);
  assert.deepEqual(afterOutliving("another"), ["a replay applies what the consumer has applied"]);
  const decided = (decision: Sent["decision"] & {}): string[] =>
    brokenByReplay(2, ({ m1 }) => (m1.decision = decision));
  assert.deepEqual(decided({ kind: "discard" }), ["a replay leaves out what was discarded"]);
  assert.deepEqual(decided({ kind: "repair", amount: 7 }), ["a replay applies only the repair"]);
  const withoutRepair = brokenByReplay(1, ({ m2 }) => (m2.decision = { kind: "repair", amount: 20 }));
  assert.deepEqual(withoutRepair, ["a replay applies what the consumer has applied"]);
});

test("an event excuses only a message that it can have hit", () => {
  function isAccepted(
    code: "crashed" | "late" | "malformed",
    event: Partial<Event> & Pick<Event, "kind">,
  ): boolean {
    const { journal, setup, m1 } = madeUp();
    journal.record(event);
    const body = { ...m1.body, time: new Date(1_000).toISOString() };
    checkQuarantined({ journal, setup }, { ...m1, body }, { code, error: "" });
    return journal.violations.length === 0;
  }
  assert.equal(isAccepted("crashed", { kind: "kill", from: 11, to: 11 }), true);
  assert.equal(isAccepted("crashed", { kind: "kill", from: 9, to: 9 }), false);
  assert.equal(isAccepted("late", { kind: "forget", forgetsBefore: 1_001 }), true);
  assert.equal(isAccepted("late", { kind: "forget", forgetsBefore: 999 }), false);
  assert.equal(isAccepted("malformed", { kind: "unreadable", subject: "m1" }), true);
  assert.equal(isAccepted("malformed", { kind: "unreadable", subject: "m2" }), false);
});

test("a deadly message excuses another only if it has another run, and has crashed three processes that can have had the other", () => {
  // m1 is delivered to process 1 at 10, and acknowledged at 15.
  function isAccepted(count: number, crash: Partial<Event> = {}): boolean {
    const { journal, setup, m1, m2 } = madeUp();
    journal.sent.set("m3", { ...m2, text: "m3", way: "accept", body: { ...m2.body, id: "m3" } });
    for (let n = 0; n < count; n++)
      journal.record({ kind: "crash", process: 1, from: 11, to: 11, subject: "m3", ...crash });
    checkQuarantined({ journal, setup }, m1, { code: "crashed", error: "" });
    return journal.violations.length === 0;
  }
  assert.equal(isAccepted(3), true);
  assert.equal(isAccepted(2), false, "too few crashes");
  assert.equal(isAccepted(3, { subject: "m2" }), false, "the same run");
  assert.equal(isAccepted(3, { process: 2 }), false, "a process that did not have it");
  assert.equal(isAccepted(3, { process: 2, to: 16 }), true, "it was stored by then");
});

test("two effects may have one id only if 30 days have passed between them", () => {
  const brokenAfter = (days: number, at: number): string[] =>
    brokenBy(({ journal }) => {
      journal.record({ kind: "days", jumpMs: days * dayMs, from: at, to: at });
      Object.assign(journal.calls[1]!, { key: journal.calls[0]!.key });
    });
  // The calls are at 100 and 200.
  assert.deepEqual(brokenAfter(40, 150), []);
  assert.deepEqual(brokenAfter(20, 150), ["two effects have two identities"]);
  assert.deepEqual(brokenAfter(40, 50), ["two effects have two identities"]);
});

test('only with order "block" may a message be overtaken, and only one that went to quarantine', () => {
  const overtaken = (order: string, isQuarantined: boolean): string[] =>
    brokenBy((history) => {
      Object.assign(history.setup, { order });
      killAt(history, 12);
      if (isQuarantined) history.journal.record({ kind: "quarantined", subject: "m1" });
      swap(history);
    });
  assert.deepEqual(overtaken("block", true), []);
  assert.deepEqual(overtaken("block", false), ["keys keep their order"]);
  assert.deepEqual(overtaken("park-key", true), ["keys keep their order"]);
});

test("a booking in a pause is excused only if its own process stood still", () => {
  // m1 is booked at 12, and m2 at 22. The pause reaches the process at 15.
  const isExcused = (event: Partial<Event>): boolean =>
    brokenBy((history) => {
      history.pauses = [{ firstProcess: 2, begunAt: 15 - pauseReachMs, endedAt: 100 }];
      history.journal.record({ kind: "freeze", process: 1, from: 13, to: 20, ...event });
    }).length === 0;
  assert.equal(isExcused({}), true);
  assert.equal(isExcused({ process: 2 }), false);
  assert.equal(isExcused({ kind: "cut" }), false);
  assert.equal(isExcused({ kind: "busy pool" }), false);
});
