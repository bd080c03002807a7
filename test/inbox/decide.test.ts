import assert from "node:assert/strict";
import test from "node:test";
import { InboxError } from "../../src/errors.ts";
import type { Failure } from "../../src/inbox/failure/failure.ts";
import type { Item } from "../../src/inbox/item.ts";
import { limits } from "../../src/inbox/limits.ts";
import { decide, whereToWait, type GivenBack } from "../../src/inbox/path/decide.ts";
import type { Facts, Verdict } from "../../src/inbox/path/steps.ts";
import { retryPolicies } from "../../src/queue/retry.ts";

const [a, b, c, d] = ["a", "b", "c", "d"].map((id) => ({ id })) as [Item, Item, Item, Item];
const [one, many] = [[a], [a, b, c, d]];
const error = new Error("It failed.");
const failure: Failure = {
  error,
  code: "handler-failed",
  counts: true,
  permanent: false,
  afterMs: undefined,
};
const outage: Failure = { ...failure, counts: false };
const deferred: Failure = { ...outage, code: "handler-deferred", afterMs: 7_000 };
const retry = retryPolicies({ maxAttempts: 3, delayMs: 100 }, { ...limits, jitter: 0 });
const judging = { at: "judging", batch: one, error, errorKind: "failure" } as const;
const whole = { rejected: {} } as never;

const lost = {
  trouble: "connection-lost",
  batch: one,
  error,
  atFault: undefined,
  answers: true,
  wasAnnounced: false,
  keepsMessages: true,
  isStopping: false,
} as const;
const failed = { trouble: "failure", batch: one, failure, waitsIn: "caller", isOver: false } as const;
const doubt = { trouble: "doubt", batch: one, code: "late", error: new InboxError("late", "Old.") } as const;
const notStored = { trouble: "not-stored", batch: one, error, isAway: false, isConflict: false } as const;
const notRecorded = { trouble: "not-recorded", batch: one, error, isAway: false, redo: judging } as const;

const counted = (attempts: number, more: Partial<Extract<Facts, { trouble: "counted" }>> = {}): Facts => ({
  trouble: "counted",
  batch: one,
  failure,
  waitsIn: "caller",
  count: { attempts, elapsedMs: 0 },
  workerAttempts: 0,
  deferrals: 0,
  retry,
  ...more,
});

const tryLater = (retryAfterMs: number, more = {}) =>
  ({
    verdict: "done",
    processed: { outcome: "failed", settle: "retry", retryAfterMs, error, ...more },
  }) as const;
const exhausted = (attempts: number) => ({
  verdict: "quarantine",
  code: "attempts-exhausted",
  error,
  attempts,
});
const givenBack = (hindrance: string) => ({ verdict: "give-back", hindrance, error });
const waits = (ifBack: object) => ({ verdict: "wait-for-store", error, ifBack });

const table: readonly (readonly [name: string, facts: Facts, verdict: object])[] = [
  ["nothing is wrong", { trouble: "none", batch: many }, { verdict: "again", parts: [many] }],
  [
    "a webhook is too early",
    { trouble: "out-of-order", batch: many, items: [b] },
    { verdict: "give-way", items: [b] },
  ],
  [
    "the database is away",
    { trouble: "outage", batch: many, error, isStopping: false },
    waits({ next: [many] }),
  ],
  [
    "a worker loses a connection",
    { ...lost, atFault: a },
    { verdict: "split", parts: [[], [a], [], []], error },
  ],
  [
    "a batch loses its connection at its second message",
    { ...lost, batch: many, atFault: b, keepsMessages: false },
    { verdict: "split", parts: [[a], [b], [c], [d]], error },
  ],
  ["a caller's message loses its connection", { ...lost, keepsMessages: false }, waits({ next: [[], [a]] })],
  [
    "the server has crashed",
    { ...lost, batch: many, answers: false },
    waits({
      next: [
        [a, b],
        [c, d],
      ],
    }),
  ],
  [
    "the server has been stopped",
    { ...lost, batch: many, answers: false, wasAnnounced: true },
    waits({ next: [many] }),
  ],
  [
    "the key is held",
    { trouble: "hindrance", batch: one, hindrance: "key-held", error },
    givenBack("key-held"),
  ],
  [
    "the third of four fails",
    { trouble: "one-of-many", batch: many, error, atFault: c },
    { verdict: "split", parts: [[a, b], [c], [d]], error },
  ],
  [
    "an unknown one of four fails",
    { trouble: "one-of-many", batch: many, error, atFault: undefined },
    {
      verdict: "split",
      parts: [
        [a, b],
        [c, d],
      ],
      error,
    },
  ],
  [
    "the last conflict that is allowed",
    { trouble: "conflict", batch: one, error, times: 3, most: 3 },
    { verdict: "again", parts: [one], error, delayMs: 8 },
  ],
  [
    "one conflict more",
    { trouble: "conflict", batch: one, error, times: 4, most: 3 },
    givenBack("conflicts"),
  ],
  [
    "the handler ignores it",
    { trouble: "ignored", batch: one, reason: "Test." },
    { verdict: "ignore", reason: "Test." },
  ],
  [
    "it fails without a claim",
    { trouble: "unclaimed", batch: one, ifNew: judging },
    { verdict: "claim-id", ifNew: judging },
  ],
  [
    "the handler asks for quarantine",
    { trouble: "rejected", batch: one, reason: "It failed.", attemptsBefore: 2 },
    { verdict: "quarantine", code: "handler-rejected", error, attempts: 3 },
  ],
  ["it fails in a call", failed, { verdict: "count", failure, waitsIn: "caller" }],
  ["it fails in a worker", { ...failed, waitsIn: "queue" }, { verdict: "store", failure }],
  [
    "it fails in a lane that blocks",
    { ...failed, waitsIn: "lane" },
    { verdict: "count", failure, waitsIn: "lane" },
  ],
  [
    "it fails for good",
    { ...failed, waitsIn: "queue", failure: { ...failure, permanent: true } },
    { verdict: "count", failure: { ...failure, permanent: true }, waitsIn: "rejected" },
  ],
  [
    "its time is over",
    { ...failed, waitsIn: "queue", isOver: true },
    { verdict: "count", failure, waitsIn: "over" },
  ],
  ["a call has an attempt left", counted(2), tryLater(200, { attempts: 2 })],
  ["a call has none left", counted(3), exhausted(3)],
  [
    "a worker has used the sender's attempts",
    counted(4, { workerAttempts: 3 }),
    tryLater(100, { attempts: 4 }),
  ],
  ["a call meets an outage", counted(0, { failure: outage }), tryLater(retry.uncounted.delayMs)],
  ["a call asks for a delay", counted(0, { failure: deferred }), tryLater(7_000)],
  ["a lane has an attempt left", counted(2, { waitsIn: "lane" }), { verdict: "hold", failure, delayMs: 200 }],
  ["a lane has none left", counted(3, { waitsIn: "lane" }), exhausted(3)],
  [
    "a permanent error is counted",
    counted(1, { waitsIn: "rejected" }),
    { verdict: "quarantine", code: "handler-rejected", error, attempts: 1 },
  ],
  [
    "a permanent error of the inbox is counted",
    counted(1, { waitsIn: "rejected", failure: { ...failure, code: "invalid-handler" } }),
    { verdict: "quarantine", code: "invalid-handler", error, attempts: 1 },
  ],
  ["the last timeout is counted", counted(1, { waitsIn: "over" }), exhausted(1)],
  ["the queue finds no attempt left", { trouble: "exhausted", batch: one, error, attempts: 5 }, exhausted(5)],
  ["it is late", doubt, { verdict: "quarantine", code: "late", error: doubt.error, attempts: 0 }],
  ["it is one of many conflicts", { ...doubt, whole }, { verdict: "quarantine-whole", whole }],
  [
    "it repeats a repair",
    { ...doubt, knownAs: "duplicate" },
    { verdict: "done", processed: { outcome: "duplicate", settle: "ack" } },
  ],
  ["accept meets an outage", { ...notStored, batch: many, isAway: true }, waits({ next: [many] })],
  [
    "accept fails for several",
    { ...notStored, batch: many },
    {
      verdict: "split",
      parts: [
        [a, b],
        [c, d],
      ],
    },
  ],
  ["accept meets a lock", { ...notStored, isConflict: true }, givenBack("claim-held")],
  ["accept fails for one", notStored, givenBack("failed")],
  ["a verdict meets an outage", { ...notRecorded, isAway: true }, waits({ step: judging })],
  ["a verdict fails otherwise", notRecorded, givenBack("failed")],
];

for (const [name, facts, verdict] of table)
  test(`the verdict when ${name}`, () => {
    assert.deepEqual(
      decide(facts, () => 1),
      { ...verdict, batch: facts.batch },
    );
  });

test("during a stop, nothing waits for the database, and the messages go back as interrupted", () => {
  const stopping: Facts[] = [
    { trouble: "outage", batch: one, error, isStopping: true },
    { ...lost, answers: false, isStopping: true },
    { ...lost, keepsMessages: false, isStopping: true },
  ];
  for (const facts of stopping) {
    const verdict = decide(facts) as Extract<Verdict, { verdict: "give-back" }>;
    const { code, cause } = verdict.error as InboxError;
    assert.deepEqual(
      [verdict.verdict, verdict.hindrance, code, cause],
      ["give-back", "failed", "interrupted", error],
    );
  }
});

test("a message that is given back waits where it neither loses its place nor uses up its broker's deliveries", () => {
  const hindrances = [
    "claim-held",
    "key-held",
    "conflicts",
    "running-elsewhere",
    "failed",
    "log-lost",
  ] as const;
  const places = (given: Omit<GivenBack, "hindrance">) =>
    hindrances.map((hindrance) => whereToWait({ ...given, hindrance })).join(" ");
  const keyed = { hasKey: true, order: "park-key" } as const;
  assert.equal(places({ ...keyed, from: "caller" }), "sender sender sender sender sender sender");
  assert.equal(places({ ...keyed, from: "queue" }), "queue queue queue queue queue queue");
  assert.equal(
    places({ ...keyed, from: "record", order: "skip" }),
    "memory memory memory memory memory sender",
  );
  assert.equal(places({ ...keyed, from: "broker" }), "memory memory memory memory sender sender");
  assert.equal(
    places({ ...keyed, from: "broker", order: "skip" }),
    "sender memory sender memory sender sender",
  );
  assert.equal(
    places({ ...keyed, from: "broker", hasKey: false }),
    "sender sender sender memory sender sender",
  );
});
