import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { Readable } from "node:stream";
import test, { type TestContext } from "node:test";
import { httpReceiver } from "../../src/http.ts";
import {
  createInbox,
  createMessage,
  formats,
  ndjson,
  printMigrations,
  reconcile,
  sentInbox,
  type Intake,
  type Source,
} from "../../src/index.ts";
import { again, createRelay, type Answer, type Effect } from "../../src/relay.ts";
import {
  caughtUp,
  listReplays,
  planReplay,
  replayStored,
  retire,
  retiredConsumers,
  type StoredPart,
} from "../../src/replay.ts";
import { askRabbitmq } from "../../src/retention.ts";
import { ann, consumer, put, testStore } from "../operate/quarantine/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testDatabase } from "../support/postgres.ts";
import { gate, until } from "../support/wait.ts";
import { request, silent } from "./support.ts";

const message = (id: string) => ({ producer: "shop", id, payload: "{}" });
const nothing = async (): Promise<void> => undefined;

interface Heard {
  readonly outcome: string;
  readonly message: string;
  readonly effect: Effect;
}

function hear(t: TestContext, name: string): Heard[] {
  const heard: Heard[] = [];
  const listener = (facts: unknown): void => void heard.push(facts as Heard);
  subscribe(`transactional-inbox:${name}`, listener);
  onTestEnd(t, () => void unsubscribe(`transactional-inbox:${name}`, listener));
  return heard;
}

test("old options of an inbox set its delays and its window, and the old channels tell of it", async (t) => {
  const { store, admin } = await testStore(t);
  const [outcomes, warnings] = [hear(t, "outcome"), hear(t, "warning")];
  const retry = { delayMs: 100, factor: 3, jitter: 0, environment: { delayMs: 7, jitter: 0 } };
  const classifyError = (error: unknown) =>
    error instanceof RangeError ? ("environment" as const) : undefined;
  const inbox = createInbox({ store, consumer, retry, classifyError, windowMs: 7_776_000_000 });
  const delay = async (id: string, error: Error) =>
    (await inbox.process(message(id), () => Promise.reject(error))).retryAfterMs;
  assert.deepEqual(
    [
      await delay("1", new Error("no")),
      await delay("1", new Error("no")),
      await delay("2", new RangeError("away")),
    ],
    [100, 300, 7],
  );
  assert.deepEqual(
    outcomes.map(({ outcome }) => outcome),
    ["failed", "failed", "failed"],
  );
  assert.match(warnings[0]!.message, /no/);
  await inbox.caughtUp("orders");
  const { windows, sources } = await admin.retention();
  assert.equal(windows[0]?.windowMs, 7_776_000_000);
  assert.ok(sources.some(({ source }) => source === "orders"));
});

test("a wrong old option is refused, and one without a meaning warns", async (t) => {
  const { store } = await testStore(t);
  for (const wrong of [
    { windowMs: 0 },
    { windowMs: 1, retention: "1d" },
    { retry: { factor: 0 } },
    { maxConflicts: -1 },
  ])
    assert.throws(() => createInbox({ store, consumer, ...wrong }), { code: "invalid-option" });
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  createInbox({ store, consumer, random: () => 0 });
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /random has no effect/);
});

test("a new owner of a log waits for the old one's transaction, and the old one applies nothing after it", async (t) => {
  const { store, pool, schema } = await testStore(t);
  let given: Intake | undefined;
  const settled = new Map<unknown, string>();
  const source: Source = {
    name: "log",
    start: async (intake) => void (given = intake),
    settle: async (list) => list.forEach(([delivery, { kind }]) => settled.set(delivery, kind)),
    stop: nothing,
    close: nothing,
  };
  const [began, mayEnd] = [gate(), gate()];
  const handled: string[] = [];
  const run = createInbox({ store, consumer, logger: silent }).run(
    source,
    async ({ id }) => {
      handled.push(id);
      began.open();
      await mayEnd.opened;
    },
    { extendEveryMs: 1_234 },
  );
  onTestEnd(t, async () => {
    mayEnd.open();
    await run.stop();
  });
  const intake = (await until(() => given))!;
  assert.equal(intake.facts.extendEveryMs, 1_234);
  const old = await intake.takeLog!("a");
  const delivery = (id: string, position = old) => ({
    received: createMessage(message(id)),
    redelivered: false,
    position,
  });
  await intake.deliver([delivery("1")]);
  await began.opened;
  const taking = intake.takeLog!("a");
  const waiting = "select from pg_stat_activity where wait_event_type = 'Lock' and query like $1";
  await until(async () => (await pool.query(waiting, [`%${schema}%log_owner%`])).rowCount);
  mayEnd.open();
  const later = [delivery("2"), delivery("3", await taking)];
  await intake.deliver(later);
  await until(() => settled.size === 3);
  assert.deepEqual(
    later.map((one) => settled.get(one)),
    ["retry", "ack"],
  );
  assert.deepEqual(handled, ["1", "3"]);
});

test("a destination with old options, even an instance of a class, is tried as often as they say", async (t) => {
  const place = await testStore(t);
  const answered = hear(t, "relay:answered");
  const attempts: number[] = [];
  class Sms {
    readonly maxAttempts = 2;
    readonly retryDelayMs = 1;
    readonly #attempts = attempts;
    async deliver({ attempt }: Effect): Promise<Answer> {
      this.#attempts.push(attempt);
      return again(new Error("busy"));
    }
  }
  await request(place, { destination: "sms", id: "1", payload: "" });
  const relay = createRelay({
    store: place.store,
    destinations: { sms: new Sms() },
    leaseMs: 60_000,
    pollIntervalMs: 5,
    logger: silent,
  });
  onTestEnd(t, () => relay.stop());
  await relay.start();
  await until(() => place.admin.countQuarantine());
  assert.deepEqual(attempts, [1, 2]);
  assert.deepEqual(
    answered.map(({ effect }) => effect.id),
    ["1", "1"],
  );
});

test("old options of a receiver, a file, a format and the management API take effect", async (t) => {
  const { store, pool } = await testStore(t);
  t.mock.method(process, "emitWarning", () => undefined);
  const inbox = createInbox({ store, consumer, logger: silent });
  const receiver = httpReceiver({
    inbox,
    identity: formats.header({ idHeader: "id" }),
    methods: ["PUT"],
    handler: nothing,
  });
  const send = (method: string) =>
    receiver(new Request("http://127.0.0.1/hook", { method, headers: { id: "h" }, body: "{}" }));
  assert.deepEqual([(await send("POST")).status, (await send("PUT")).ok], [405, true]);
  const from = Readable.from([
    Buffer.from('{"order":{"id":9007199254740993}}\n{"order":{"id":1.50},"body":"x"}\n'),
  ]);
  await inbox.run(ndjson({ from, identity: { idPath: "order.id", producer: "shop" }, maxBatch: 1 }), nothing)
    .finished;
  const { rows } = await pool.query<{ name: string }>(
    "select producer || ' ' || message_id as name from ledger",
  );
  assert.deepEqual(rows.map(({ name }) => name).sort(), ["/hook h", "shop 1.50", "shop 9007199254740993"]);
  assert.equal(
    formats.debeziumChange({ heartbeatPrefix: "beat" }).read({ channel: "beat.shop", body: "x" })[0]?.kind,
    "ignored",
  );
  assert.equal(formats.toFormat("x12").name, "x12");
  const fetch = async (): Promise<Response> =>
    Response.json({ type: "classic", arguments: { "x-message-ttl": 5 } });
  assert.equal((await askRabbitmq({ url: "http://127.0.0.1:0", fetch }, "q")).retentionMs, 5);
});

test("functions that took a pool still do, with its schema", async (t) => {
  const { store, pool, schema } = await testStore(t);
  for (const name of ["a", "b"]) await createInbox({ store, consumer: name }).process(message("1"), nothing);
  const report = await reconcile(pool, {
    schema,
    consumer: "b",
    sent: sentInbox(pool, { schema, consumer: "a" }),
    maxDigests: 10,
    marginMs: 0,
  });
  assert.deepEqual([report.differences.missing, report.differences.pending], [0, 0]);
  const pair = { schema, consumer: "a", successor: "b" };
  assert.equal((await caughtUp(pool, pair)).applied, 1);
  assert.equal((await retire(pool, { ...pair, ...ann })).pending, 0);
  assert.deepEqual(
    (await retiredConsumers(pool, { schema })).map(({ successor, applied }) => [successor, applied]),
    [["b", 1]],
  );
  assert.deepEqual(await listReplays(pool, { schema }), []);

  await put(store, "open");
  await createInbox({ store, consumer }).accept([message("2"), message("3")]);
  const policy = { kind: "rebuild", of: "b", consumer: "view" } as const;
  const planned = async (...include: StoredPart[]) =>
    (await planReplay(pool, { schema, policy, source: replayStored({ store, consumer, include }) })).wouldRun;
  assert.deepEqual(
    [await planned("open"), await planned("pending"), await planned("open", "pending")],
    [1, 2, 3],
  );
});

test("printMigrations works with and without await", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const script = printMigrations({ schema });
  assert.equal(script.trim(), (await script).trim());
  await pool.query(script);
  assert.equal((await pool.query("select from message")).rowCount, 0);
});
