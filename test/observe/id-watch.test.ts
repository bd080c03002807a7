import assert from "node:assert/strict";
import { hash, randomUUID } from "node:crypto";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { createMessage, type MessageInput } from "../../src/index.ts";
import { IdWatch, type IdFault } from "../../src/observe/id-watch.ts";

interface Sent extends Partial<MessageInput> {
  readonly payload: string;
  /** Since the last message. */
  readonly afterMs?: number;
}

const startAt = Date.UTC(2030, 0, 1);

/** What the watch says about a stream. Usually 20 messages come in a second. */
function faultsIn(stream: Iterable<Sent>): Partial<Record<IdFault, number>> {
  const faults: Partial<Record<IdFault, number>> = {};
  let now = startAt;
  const watch = new IdWatch(
    (fault, _, messages) => (faults[fault] = (faults[fault] ?? 0) + messages),
    () => now,
  );
  const known = new Set<string>();
  for (const { afterMs = 50, ...sent } of stream) {
    now += afterMs;
    if (sent.id === undefined) {
      watch.sawNoId();
      continue;
    }
    const message = createMessage({ producer: "shop", ...sent, id: sent.id });
    const fingerprint = { digest: hash("sha256", sent.payload, "hex") };
    const outcome = known.has(message.id) ? "duplicate" : "applied";
    known.add(message.id);
    watch.saw({ message, digest: message.id, fingerprint, redelivered: false }, outcome);
  }
  return faults;
}

/** The same numbers from 0 to 1 in each run. */
function randomNumbers(): () => number {
  let state = 42;
  return () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
}

const order = (i: number): string => `{"order":${i},"amount":5}`;

/** Sends each payload, and the share `again` of them once more, a few messages later. */
function* withCopies(
  count: number,
  {
    again,
    idOf,
    payloadOf = order,
  }: { again: number; idOf: (i: number, copy: number) => string; payloadOf?: (i: number) => string },
): Generator<Sent> {
  const random = randomNumbers();
  const copies = new Map<number, number>();
  for (let i = 0; i < count; i++) {
    yield { id: idOf(i, 0), payload: payloadOf(i) };
    const due = copies.get(i);
    if (due !== undefined) yield { id: idOf(due, 1), payload: payloadOf(due) };
    if (random() < again) copies.set(i + 1 + Math.floor(random() * 20), i);
  }
}

const uuids = (): ((i: number) => string) => {
  const all = new Map<number, string>();
  return (i) => all.get(i) ?? (all.set(i, randomUUID()), all.get(i)!);
};

test("healthy streams raise nothing: usual kinds of ids, and events with equal payloads", () => {
  const random = randomNumbers();
  const snowflake = (i: number): string =>
    String((BigInt(startAt + i * 50 - 1_288_834_974_657) << 22n) + BigInt(i % 4_096));
  const uuidv7 = (i: number): string =>
    (startAt + i * 50).toString(16).padStart(12, "0").replace(/.{8}/, "$&-") +
    randomUUID().slice(13).replace(/-./, "-7");
  /** Each of so many payloads is as likely. */
  const some = (count: number): string => `{"account":${Math.floor(random() * count)},"amount":5}`;
  const healthy: Record<string, Iterable<Sent>> = {
    "UUIDs with copies": withCopies(5_000, { again: 0.05, idOf: uuids() }),
    "UUIDs of version 7": withCopies(5_000, { again: 0, idOf: uuidv7 }),
    "Snowflake ids": withCopies(5_000, { again: 0.05, idOf: snowflake }),
    "order numbers that look like seconds": withCopies(5_000, {
      again: 0.05,
      idOf: (i) => String(1_800_000_000 + i),
    }),
    "a signal that a service is alive": withCopies(5_000, {
      again: 0.05,
      idOf: String,
      payloadOf: () => "{}",
    }),
    ...Object.fromEntries(
      [30, 1_000, 20_000].map((count) => [
        `payments of 5 to ${count} accounts`,
        withCopies(5_000, { again: 0.05, idOf: uuids(), payloadOf: () => some(count) }),
      ]),
    ),
    "a producer that stops sending twice": (function* () {
      const idOf = uuids();
      yield* withCopies(2_000, { again: 0.2, idOf, payloadOf: () => some(5_000) });
      yield* withCopies(5_000, { again: 0, idOf: (i) => idOf(i + 2_000), payloadOf: () => some(5_000) });
    })(),
    "a night with few orders and no copies, and reminders every four minutes": (function* () {
      const idOf = uuids();
      for (let round = 0; round < 20; round++) {
        const isNight = round >= 10;
        const orders = withCopies(isNight ? 100 : 1_000, {
          again: isNight ? 0 : 0.05,
          idOf: (i) => idOf(round * 1_000 + i),
          payloadOf: (i) => order(round * 1_000 + i),
        });
        for (const sent of orders) yield { ...sent, afterMs: isNight ? 2_400 : 240 };
        for (let i = 0; i < 50; i++) yield { id: randomUUID(), payload: `{"remind":${i}}`, afterMs: 0 };
        // Some of what a machine measures is the same as a moment ago.
        for (let i = 0; i < 20; i++)
          yield { id: randomUUID(), payload: `{"round":${round},"measured":${i % 15}}` };
      }
    })(),
    "one sender who forgets the id now and then": (function* () {
      for (let i = 0; i < 20_000; i++)
        yield i % 500 === 7 ? { payload: "" } : { id: `a${i}`, payload: order(i) };
    })(),
  };
  for (const [name, stream] of Object.entries(healthy)) assert.deepEqual(faultsIn(stream), {}, name);
});

test("a producer that begins to choose an id for each attempt is noticed after about ten copies", () => {
  for (const again of [0.02, 0.5]) {
    const stream = function* (copies: number): Generator<Sent> {
      yield* withCopies(3_000, { again, idOf: (i) => `old-${i}` });
      const idOf = (i: number, copy: number): string => `new-${i}-${copy}`;
      yield* withCopies(copies / again, { again, idOf, payloadOf: (i) => order(i + 3_000) });
    };
    assert.deepEqual(faultsIn(stream(5)), {});
    const { "ids-changing": messages = 0, ...others } = faultsIn(stream(40));
    assert.deepEqual(others, {});
    assert.ok(messages >= 10 && messages <= 60, `${messages} of about 40`);
  }
});

test("a batch that is sent again as a whole is noticed when it gets new ids", () => {
  const stream = function* (): Generator<Sent> {
    for (let i = 0; i < 600; i++) yield { id: `a${i % 300}`, payload: order(i % 300) };
    for (const attempt of [1, 2])
      for (let i = 300; i < 600; i++) yield { id: `${attempt}-${i}`, payload: order(i) };
  };
  assert.deepEqual(faultsIn(stream()), { "ids-changing": 300 });
});

test("ids that are made of the payload, the record's position or the time are compared with them", () => {
  const from = (idOf: (i: number) => Omit<Sent, "payload">): Partial<Record<IdFault, number>> =>
    faultsIn(Array.from({ length: 30 }, (_, i) => ({ payload: order(i), ...idOf(i) })));
  const found = { "ids-from-payload": 30 };
  assert.deepEqual(
    from((i) => ({ id: hash("sha256", order(i), "hex") })),
    found,
  );
  assert.deepEqual(
    from((i) => ({ id: hash("sha1", order(i), "base64") })),
    found,
  );
  assert.deepEqual(
    from((i) => ({ id: hash("md5", order(i), "hex").replace(/^.{8}/, "$&-") })),
    found,
  );
  const origin = (i: number) => ({ source: "payments", partition: 3, position: String(i) });
  assert.deepEqual(
    from((i) => ({ id: `payments-3-${i}`, origin: origin(i) })),
    { "ids-from-offset": 30 },
  );
  assert.deepEqual(
    from((i) => ({ id: String(i), origin: origin(i) })),
    {},
  );
  assert.deepEqual(
    from((i) => ({ id: String(startAt + i * 50) })),
    { "ids-from-time": 30 },
  );
  assert.deepEqual(
    from((i) => ({ id: new Date(startAt + i * 50).toISOString() })),
    { "ids-from-time": 30 },
  );
});

test("a rise of messages without an id is noticed, and a bad one now and then is not", () => {
  const stream = function* (): Generator<Sent> {
    for (let i = 0; i < 3_000; i++)
      yield i % 300 === 7 ? { payload: "" } : { id: `a${i}`, payload: order(i) };
    for (let i = 0; i < 100; i++) yield { payload: "" };
  };
  const { "ids-missing": messages = 0 } = faultsIn(stream());
  assert.ok(messages > 50, String(messages));
});

test("a flood of producers and payloads takes little memory", () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  const watch = new IdWatch(assert.fail);
  collect();
  const before = process.memoryUsage().heapUsed;
  for (let i = 0; i < 100_000; i++) {
    const message = createMessage({ producer: `p${i >> 4}`, id: "1", payload: "{}", key: `${i}`.repeat(20) });
    const digest = hash("sha256", String(i), "hex");
    watch.saw({ message, digest, fingerprint: { digest }, redelivered: false }, "applied");
  }
  collect();
  const grown = process.memoryUsage().heapUsed - before;
  assert.ok(grown < 3_000_000, `${grown} bytes`);
  watch.sawNoId();
});

test("after 100 good ids, one in 16 is checked, and bad ids that begin later are still reported", () => {
  const reported = (good: number): number | undefined =>
    faultsIn(
      Array.from({ length: good + 50 }, (_, i) => ({
        id: i < good ? `order-${i}` : hash("sha256", order(i), "hex"),
        payload: order(i),
      })),
    )["ids-from-payload"];
  // Of 50 bad ids, those before the next multiple of 16 are missed.
  assert.deepEqual([99, 100, 112, 113, 128, 1_000].map(reported), [50, 38, 50, 35, 50, 42]);
});
