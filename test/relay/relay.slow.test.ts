import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { PermanentError, type InboxError } from "../../src/errors.ts";
import { again, refused, sent, type Answer } from "../../src/relay/answer.ts";
import { effectOf, type Effect } from "../../src/relay/effect.ts";
import { createAdmin } from "../../src/operate/admin.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import type { Store } from "../../src/store/store.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, gate, networkError, openDestination, startRelay, taken, until } from "./support.ts";

test("sends what is committed, keeps what the destination answered, and leaves nothing behind", async (t) => {
  const place = await testOutbox(t);
  const seen: Effect[] = [];
  await startRelay(t, place, {
    there: (given: Effect) => {
      seen.push(given);
      return sent({ receipt: 7 });
    },
  });
  const time = new Date("2026-01-02T03:04:05.678Z");
  await place.commit((client) =>
    place.outbox.send(
      client,
      effect("m1", { key: "k", type: "t", time, tenant: "acme", headers: { a: "b" } }),
    ),
  );
  await until(place.attempts, (attempts) => attempts.length === 1);
  assert.deepEqual(await place.waiting(), []);
  const [one] = seen;
  assert.deepEqual(
    [one?.id, one?.producer, one?.tenant, one?.key, one?.type, one?.time, one?.headers, one?.json()],
    ["m1", "orders", "acme", "k", "t", time, { a: "b" }, { id: "m1" }],
  );
  const { rows } = await place.pool.query("select outcome, result, code from attempt");
  assert.deepEqual(rows, [{ outcome: "sent", result: '{"receipt":7}', code: null }]);
  const lanes = await place.pool.query("select 1 from slot where leased_until is not null");
  assert.equal(lanes.rowCount, 0);
});

test("an effect whose payload is not JSON says so, and quotes nothing of it", () => {
  const given = effectOf("there", taken({ payload: Buffer.from("PIN 4711") }));
  assert.throws(
    () => given.json(),
    (error: InboxError) => {
      assert.equal(error.code, "malformed");
      assert.ok(!inspect(error).includes("PIN"));
      return true;
    },
  );
});

test("a transaction that commits after later ones is not passed over", async (t) => {
  const place = await testOutbox(t);
  const seen: string[] = [];
  const slow = await place.pool.connect();
  onTestEnd(t, () => slow.release());
  await slow.query("begin");
  await place.outbox.send(slow, effect("early"));
  await startRelay(t, place, { there: ({ id }: Effect) => (seen.push(id), sent()) });
  await place.commit((client) => place.outbox.send(client, effect("late")));
  await until(place.attempts, (attempts) => attempts.includes("late: sent"));
  await slow.query("commit");
  await until(place.attempts, (attempts) => attempts.includes("early: sent"));
  assert.deepEqual(seen, ["late", "early"]);
});

test("a key waits for its failed effect, and nothing else does", async (t) => {
  const place = await testOutbox(t);
  const seen: string[] = [];
  let works = false;
  await startRelay(t, place, {
    there: {
      retry: { delayMs: 20 },
      deliver: async ({ id }) => {
        seen.push(id);
        await Promise.resolve();
        if (id === "a1" && !works) throw new Error("not yet");
        return sent();
      },
    },
  });
  await place.commit((client) =>
    place.outbox.sendAll(client, [
      ...["a1", "a2", "a3"].map((id) => effect(id, { key: "a" })),
      ...["b1", "b2"].map((id) => effect(id, { key: "b" })),
      effect("free"),
    ]),
  );
  await until(place.attempts, (attempts) => attempts.filter((line) => line === "a1: ambiguous").length >= 3);
  // Later ones wait too, those that were there and those that come.
  await place.commit((client) => place.outbox.send(client, effect("a4", { key: "a" })));
  await until(place.attempts, (attempts) => attempts.filter((line) => line === "a1: ambiguous").length >= 5);
  assert.deepEqual(await place.waiting(), ["a1", "a2", "a3", "a4"]);
  assert.ok(["b1", "b2", "free"].every((id) => seen.includes(id)));
  works = true;
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(
    seen.filter((id, i) => id.startsWith("a") && seen.indexOf(id) === i),
    ["a1", "a2", "a3", "a4"],
  );
  assert.equal(seen.filter((id) => id === "a2").length, 1);
});

test("a key waits for failed effects of its own tenant only", async (t) => {
  const place = await testOutbox(t);
  const arrived: string[] = [];
  let works = false;
  await startRelay(t, place, {
    there: {
      retry: { delayMs: 20 },
      deliver: async ({ id, tenant }) => {
        await Promise.resolve();
        if (tenant === "bad" && !works) throw new Error("not yet");
        arrived.push(id);
        return sent();
      },
    },
  });
  const ask = (...ids: readonly string[]): Promise<unknown> =>
    place.commit((client) =>
      place.outbox.sendAll(
        client,
        ids.map((id) => effect(id, { key: "order-1", tenant: id.split("-")[0] })),
      ),
    );
  await ask("bad-1", "good-1", "bad-2", "good-2");
  await until(() => arrived.length === 2);
  await until(place.attempts, (attempts) => attempts.includes("bad-1: ambiguous"));
  await ask("bad-3", "good-3");
  await until(() => arrived.length === 3);
  assert.deepEqual(arrived, ["good-1", "good-2", "good-3"]);
  works = true;
  await until(() => arrived.length === 6);
  assert.deepEqual(arrived.slice(3), ["bad-1", "bad-2", "bad-3"]);
});

test("a long queue behind a key comes out in its order when the key is free", async (t) => {
  const place = await testOutbox(t);
  const seen: string[] = [];
  let works = false;
  await startRelay(t, place, {
    there: {
      retry: { delayMs: 20 },
      deliver: ({ id }) => {
        if (!works) return Promise.resolve(again("not yet"));
        seen.push(id);
        return Promise.resolve(sent());
      },
    },
  });
  const ids = Array.from({ length: 450 }, (_, i) => `m${i}`);
  await place.commit((client) => place.outbox.send(client, effect("m0", { key: "k" })));
  await until(place.attempts, (attempts) => attempts.length > 0);
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      ids.slice(1).map((id) => effect(id, { key: "k" })),
    ),
  );
  const behind = () =>
    place.pool
      .query<{ n: number }>("select count(*)::int as n from waiting where state = 'behind'")
      .then(({ rows }) => rows[0]!.n);
  await until(behind, (n) => n > 0);
  works = true;
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(seen, ids);
});

test("what a destination says is on the record: refused, failed, unclear, sent", async (t) => {
  const place = await testOutbox(t);
  const tried = new Map<string, number>();
  await startRelay(t, place, {
    there: {
      retry: { delayMs: 10 },
      deliver: ({ id }) => {
        const n = (tried.get(id) ?? 0) + 1;
        tried.set(id, n);
        if (id === "permanent") throw new PermanentError("no such address");
        if (id === "refused") return Promise.resolve(refused("gone", 410));
        if (n > 1) return Promise.resolve(sent("ok", 200));
        if (id === "reset") throw networkError("ECONNRESET");
        if (id === "nested") throw new Error("fetch failed", { cause: networkError("ECONNREFUSED") });
        throw new Error("busy");
      },
    },
  });
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      ["permanent", "refused", "reset", "nested", "failed"].map((id) => effect(id)),
    ),
  );
  await until(place.attempts, (attempts) => attempts.filter((line) => line.endsWith("sent")).length === 3);
  const { rows } = await place.pool.query<{ line: string }>(
    `select concat_ws(' ', message_id, row_number() over (partition by digest order by at), outcome, code, status, error,
                      result) as line
       from attempt order by message_id, at`,
  );
  assert.deepEqual(
    rows.map(({ line }) => line),
    [
      "failed 1 ambiguous destination-failed busy",
      "failed 2 sent 200 ok",
      "nested 1 failed destination-failed It failed: ECONNREFUSED; which caused fetch failed not accepted",
      "nested 2 sent 200 ok",
      "permanent 1 rejected destination-refused PermanentError: no such address",
      "refused 1 rejected destination-refused 410 gone",
      "reset 1 ambiguous destination-unclear It failed: ECONNRESET",
      "reset 2 sent 200 ok",
    ],
  );
  const counted = await place.pool.query(
    "select message_id, state, attempts from waiting order by message_id",
  );
  assert.deepEqual(counted.rows, [
    { message_id: "permanent", state: "quarantined", attempts: 1 },
    { message_id: "refused", state: "quarantined", attempts: 1 },
  ]);
});

test("an answer with a wrong number is a failed attempt, and stops no other effect", async (t) => {
  const place = await testOutbox(t);
  const tried = new Set<string>();
  const wrong: Record<string, () => Answer> = {
    pause: () => again("slow down", { pauseMs: NaN }),
    endless: () => again("slow down", { pauseMs: Infinity }),
    status: () => sent("ok", NaN),
    // Does not go through the checks of `sent`.
    copied: () => ({ ...sent("ok"), status: NaN }),
  };
  await startRelay(t, place, {
    there: {
      retry: { delayMs: 0 },
      async deliver({ id }) {
        const isFirst = !tried.has(id);
        tried.add(id);
        return isFirst && id in wrong ? wrong[id]!() : sent();
      },
    },
  });
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      [...Object.keys(wrong), "good"].map((id) => effect(id)),
    ),
  );
  await until(place.waiting, (waiting) => waiting.length === 0);
  const { rows } = await place.pool.query<{ line: string }>(
    "select concat_ws(': ', message_id, outcome, error) as line from attempt order by message_id, at",
  );
  assert.deepEqual(
    rows.map(({ line }) => line.replace(/from 0 to \d+; /, "")),
    [
      "copied: sent",
      "endless: ambiguous: pauseMs must be a whole number got Infinity.",
      "endless: sent",
      "good: sent",
      "pause: ambiguous: pauseMs must be a whole number got NaN.",
      "pause: sent",
      "status: ambiguous: status must be a whole number got NaN.",
      "status: sent",
    ],
  );
});

test("after a refusal the key waits for the decision, or goes on where that was asked for", async (t) => {
  const place = await testOutbox(t);
  const seen: string[] = [];
  const deliver = ({ id }: Effect) => {
    seen.push(id);
    return Promise.resolve(id === "1" ? refused("no") : sent());
  };
  await startRelay(t, place, { waits: { deliver }, goesOn: { deliver, afterRefusal: "go-on" } });
  for (const destination of ["waits", "goesOn"]) {
    await place.commit((client) =>
      place.outbox.sendAll(
        client,
        ["1", "2", "3"].map((id) => effect(id, { destination, key: "k" })),
      ),
    );
  }
  const states = () =>
    place.pool
      .query<{ line: string }>(
        "select concat_ws(' ', queue, message_id, state) as line from waiting order by queue, position",
      )
      .then(({ rows }) => rows.map(({ line }) => line));
  await until(states, (lines) => lines.length === 4 && lines.every((line) => !line.endsWith("ready")));
  assert.deepEqual(await states(), [
    ">goesOn 1 quarantined",
    ">waits 1 quarantined",
    ">waits 2 behind",
    ">waits 3 behind",
  ]);
});

test("a delayed effect is not sent before, and one whose time is over not at all", async (t) => {
  const place = await testOutbox(t);
  await openDestination(place.store);
  await place.commit(async (client) => {
    await place.outbox.send(client, effect("over", { lifetimeMs: 1, key: "k" }));
    await place.outbox.send(client, effect("in time", { lifetimeMs: 60_000, key: "k" }));
    await place.outbox.send(client, effect("soon", { delayMs: 300, key: "k" }));
    await place.outbox.send(client, effect("behind it", { key: "k" }));
    await place.outbox.send(client, effect("much later", { delayMs: 3_600_000 }));
  });
  await until(
    () => place.pool.query("select 1 from waiting where expires_at < clock_timestamp()"),
    ({ rowCount }) => rowCount === 1,
  );
  const seen: string[] = [];
  await startRelay(t, place, {
    there: async ({ id }: Effect) => {
      const { rows } = await place.pool.query<{ early: boolean }>(
        "select due_at > clock_timestamp() as early from waiting where message_id = $1",
        [id],
      );
      seen.push(rows[0]!.early ? `${id}, early` : id);
      return sent();
    },
  });
  await until(place.attempts, (attempts) => attempts.length === 4);
  assert.deepEqual(seen, ["in time", "soon", "behind it"]);
  assert.ok((await place.attempts()).includes("over: expired"));
  assert.deepEqual(await place.waiting(), ["much later"]);
});

test("a destination that does not answer is paused, counts against no effect, and stops no other", async (t) => {
  const place = await testOutbox(t);
  let works = false;
  let asked = 0;
  const relay = await startRelay(t, place, {
    dead: {
      retry: { delayMs: 1, maxAttempts: 2 },
      concurrency: 1,
      deliver: () => {
        asked++;
        if (!works) throw new Error("It fails for everybody.");
        return Promise.resolve(sent());
      },
    },
    there: () => sent(),
  });
  const ids = Array.from({ length: 200 }, (_, i) => `m${i}`);
  await place.commit((client) =>
    place.outbox.sendAll(client, [
      ...ids.map((id) => effect(id, { destination: "dead" })),
      ...ids.map((id) => effect(id)),
    ]),
  );
  await until(place.attempts, (attempts) => attempts.filter((line) => line.endsWith("sent")).length === 200);
  await until(() => relay.health()["dead"]?.state === "paused");
  const states = await place.pool.query<{ state: string; n: number }>(
    "select state, count(*)::int as n from waiting group by state order by 2 desc",
  );
  assert.ok(states.rows[0]!.state === "ready" && states.rows[0]!.n > 150, JSON.stringify(states.rows));
  assert.ok(asked < 40, `asked ${asked} times`);
  works = true;
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.equal(relay.health()["dead"]?.state, "open");
});

test("a pause that a destination asks for is kept for all that goes there", async (t) => {
  const place = await testOutbox(t);
  const asked: number[] = [];
  await startRelay(t, place, {
    there: {
      concurrency: 1,
      retry: { delayMs: 1 },
      deliver: () => {
        asked.push(performance.now());
        return Promise.resolve(
          asked.length === 1
            ? again("slow down", { pauseMs: 700, fault: "destination", status: 429 })
            : sent(),
        );
      },
    },
  });
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      Array.from({ length: 20 }, (_, i) => effect(`m${i}`)),
    ),
  );
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.ok(asked[1]! - asked[0]! >= 690, `asked again after ${asked[1]! - asked[0]!} ms`);
  const { rows } = await place.pool.query("select status from attempt where outcome = 'failed'");
  assert.deepEqual(rows, [{ status: 429 }]);
});

test("one effect that fails while others are taken goes to quarantine, as often tried as allowed", async (t) => {
  const place = await testOutbox(t);
  let tries = 0;
  await startRelay(t, place, {
    there: {
      retry: { delayMs: 1, maxAttempts: 4 },
      deliver: ({ id }) => {
        if (id !== "poison") return Promise.resolve(sent());
        tries++;
        throw new Error(`bad ${tries}`);
      },
    },
  });
  await place.commit((client) => place.outbox.sendAll(client, [effect("poison"), effect("good")]));
  const entry = await until(
    () => place.pool.query("select state, last_code, last_error, attempts from waiting"),
    ({ rows }) => (rows[0] as { state?: string } | undefined)?.state === "quarantined" && rows.length === 1,
  );
  assert.deepEqual(entry.rows, [
    {
      state: "quarantined",
      last_code: "attempts-exhausted",
      last_error: "An earlier attempt may have arrived. bad 4",
      attempts: 4,
    },
  ]);
  assert.equal(tries, 4);
});

test("each new kind of failure is logged once at first, without what the destination answered", async (t) => {
  const place = await testOutbox(t);
  const { logger, logged } = keepLog();
  const relay = await startRelay(
    t,
    place,
    {
      email: { deliver: ({ id }) => Promise.resolve(refused(new Error(`HTTP 422: no PIN in ${id}`), 422)) },
      sms: {
        retry: { delayMs: 1 },
        deliver: () => Promise.reject(new Error("connect to http://me:secret@sms/ failed")),
      },
    },
    { logger, limits: { pauseAfter: 1_000 } },
  );
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      Array.from({ length: 20 }, (_, i) => effect(`m${i}`, { destination: i % 2 === 0 ? "email" : "sms" })),
    ),
  );
  await until(() =>
    Object.values(relay.health()).every(({ state, failed }) => state === "failing" && failed >= 10),
  );
  const linesOf = (about: string): readonly string[] =>
    logged.filter((line) => /^(?:warn|error): "(.*?)"/.exec(line)?.[1] === about);
  assert.equal(linesOf("email").length, 1);
  assert.match(
    linesOf("email")[0]!,
    /^error: "email" did not accept the effect "m\d+": it answered 422\. It waits for a decision\. See: npx --no-install inbox quarantine list --schema \w+$/,
  );
  assert.equal(linesOf("sms").length, 1);
  assert.match(
    linesOf("sms")[0]!,
    /^warn: .*connect to http:\/\/\*\*\*@sms\/ failed\. It will be sent again\.$/,
  );
  await relay.stop();
  // The rest is counted, and told at the latest when the relay stops.
  assert.match(linesOf("email")[1]!, /\(9 more like this\)$/);
  assert.ok(!logged.some((line) => line.includes("PIN") || line.includes("secret")));
  assert.equal(logged[0], 'info: The relay sends to "email", "sms".');
  assert.match(logged.at(-1)!, /^info: The relay has stopped\. Effects sent: 0, attempts failed: \d+\.$/);
});

test("a call that takes too long is unclear, and so is one that a stop cuts off", async (t) => {
  const place = await testOutbox(t);
  const aborted: string[] = [];
  const relay = createRelay({
    producer: "orders",
    store: place.store,
    stopTimeoutMs: 100,
    destinations: {
      slow: {
        timeoutMs: 60,
        retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000, idempotencyWindowMs: 82_800_000 },
        deliver: ({ id }, { signal }) =>
          new Promise(() => signal.addEventListener("abort", () => aborted.push(id))),
      },
      hangs: { deliver: () => new Promise(() => undefined) },
    },
  });
  await relay.start();
  await place.commit(async (client) => {
    await place.outbox.send(client, effect("too slow", { destination: "slow" }));
    await place.outbox.send(client, effect("cut off", { destination: "hangs" }));
  });
  await until(place.attempts, (attempts) => attempts.includes("too slow: ambiguous"));
  await until(() => relay.health()["hangs"]?.inHand === 1);
  await relay.stop();
  await relay.stop();
  assert.deepEqual(aborted, ["too slow"]);
  assert.deepEqual([...(await place.attempts())].sort(), ["cut off: ambiguous", "too slow: ambiguous"]);
  const { rows } = await place.pool.query<{ error: string }>("select error from attempt order by message_id");
  assert.match(rows[0]!.error, /The relay stopped before the answer/);
  assert.match(rows[1]!.error, /did not answer in 60 ms/);
});

test("a destination can copy its context, and replace the signal", async (t) => {
  const place = await testOutbox(t);
  const seen: boolean[] = [];
  const relay = createRelay({
    producer: "orders",
    store: place.store,
    destinations: {
      wrapped: {
        async deliver(_, context) {
          const descriptor = Object.getOwnPropertyDescriptor(context, "signal")!;
          const copies = [{ ...context }, Object.defineProperty({}, "signal", descriptor) as typeof context];
          seen.push(...copies.map(({ signal }) => signal === context.signal && !signal.aborted));
          seen.push(Object.assign(context, { signal: AbortSignal.abort() }).signal.aborted);
          return sent();
        },
      },
    },
  });
  await relay.start();
  await place.commit((client) => place.outbox.send(client, effect("one", { destination: "wrapped" })));
  await until(() => seen.length > 0).finally(() => relay.stop());
  assert.deepEqual(seen, [true, true, true]);
});

test("stop lets what is in flight come to its end and gives the rest back untouched", async (t) => {
  const place = await testOutbox(t);
  const { opened, open } = gate();
  const seen: string[] = [];
  const relay = createRelay({
    producer: "orders",
    store: place.store,
    destinations: {
      there: {
        concurrency: 2,
        deliver: async ({ id }) => {
          seen.push(id);
          await opened;
          return sent();
        },
      },
    },
  });
  await relay.start();
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      Array.from({ length: 20 }, (_, i) => effect(`m${i}`)),
    ),
  );
  await until(() => seen.length === 2);
  const stopped = relay.stop();
  open();
  await stopped;
  assert.equal(seen.length, 2);
  assert.deepEqual([...(await place.attempts())].sort(), seen.map((id) => `${id}: sent`).sort());
  const left = await place.pool.query(
    `select count(*)::int as n, count(distinct state)::int as states, max(attempts) as attempts,
            (select count(*)::int from slot where leased_until is not null) as leased from waiting`,
  );
  assert.deepEqual(left.rows, [{ n: 18, states: 1, attempts: 0, leased: 0 }]);
});

test("a relay that lost its lease sends nothing more and writes nothing over the other's word", async (t) => {
  const place = await testOutbox(t);
  const { opened, open } = gate();
  const first: string[] = [];
  const second: string[] = [];
  // The first one's leases are not renewed, as if its process had been stopped.
  const frozen: Store = {
    ...place.store,
    async connect(timeoutMs) {
      const connection = await place.store.connect(timeoutMs);
      const query: typeof connection.query = (text, values) =>
        text.includes("set leased_until")
          ? Promise.reject(new Error("frozen"))
          : connection.query(text, values);
      return {
        query,
        status: () => connection.status(),
        onLost: (listener) => connection.onLost(listener),
        release: () => connection.release(),
        discard: () => connection.discard(),
      };
    },
  };
  await startRelay(
    t,
    { store: frozen },
    {
      there: async ({ id }: Effect) => {
        first.push(id);
        await opened;
        // What is asked for later, either of them may send.
        if (id === "1") throw new Error("It comes too late.");
        return sent();
      },
    },
    { workerLeaseMs: 200 },
  );
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      ["1", "2", "3"].map((id) => effect(id, { key: "k" })),
    ),
  );
  await until(() => first.length === 1);
  await startRelay(t, place, { there: ({ id }: Effect) => (second.push(id), sent()) });
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(second, ["1", "2", "3"]);
  open();
  await place.commit((client) => place.outbox.send(client, effect("4", { key: "k" })));
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(first.slice(0, 1), ["1"]);
  assert.ok(!first.includes("2") && !first.includes("3"));
  const attempts = await place.attempts();
  for (const id of ["1", "2", "3"])
    assert.deepEqual(
      attempts.filter((line) => line.startsWith(id)),
      [`${id}: ambiguous`, `${id}: sent`],
    );
});

test("destinations that no relay has served for a day are no longer listed", async (t) => {
  const place = await testOutbox(t);
  await place.pool.query(
    `insert into worker (id, queue, lease_until, closed_at)
     select gen_random_uuid(), queue, now() - interval '2 days', now() - interval '2 days'
       from unnest(array['>', '>gone']) as queue`,
  );
  await startRelay(t, place, { there: () => sent() });
  const names = (await createAdmin({ store: place.store }).status()).map(({ destination }) => destination);
  assert.ok(!names.includes("gone"));
});

test("options that break their rule are refused with field, rule and value", async (t) => {
  const { store } = await testOutbox(t);
  const there = () => sent();
  const wrong: [unknown, RegExp][] = [
    [{ store, destinations: { there: {} } }, /"there" must be a function/],
    [{ store, destinations: { there: { deliver: there, concurrency: 0 } } }, /concurrency.*got 0/],
    [{ store, destinations: { there: { deliver: there, afterRefusal: "stop" } } }, /afterRefusal.*"stop"/],
    [{ store, destinations: { there }, workerLeaseMs: 5 }, /workerLeaseMs.*got 5/],
    [{ store, destinations: { there }, maxCrashes: 0.5 }, /maxCrashes.*got 0.5/],
  ];
  for (const [options, says] of wrong) {
    assert.throws(() => createRelay(options as never), { code: "invalid-option", message: says });
  }
});
