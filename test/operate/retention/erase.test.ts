import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createItemReader } from "../../../src/message/formats/read-items.ts";
import {
  createAdmin,
  formats,
  PermanentError,
  postgres,
  quarantine,
  type PostgresOptions,
} from "../../../src/index.ts";
import { identityDigest } from "../../../src/message/identity.ts";
import { refused } from "../../../src/relay.ts";
import { createRelay } from "../../../src/relay/create-relay.ts";
import { recordAttempt } from "../../../src/store/queue/attempts.ts";
import { rotateLedger } from "../../../src/store/retention/rotate-ledger.ts";
import { testDesk } from "../../cli/desk.ts";
import { consumer, testStore } from "../quarantine/support.ts";
import { until } from "../../support/wait.ts";
import { sent } from "../../../src/relay/answer.ts";
import { TestRoute } from "../../support/route.ts";

const ann = { by: "ann", why: "request of 3 May" };
const identity = (id: string) => ({ tenant: "", producer: "shop", id });
/** Only payloads and headers hold this. */
const secret = "Jane Doe, born on 3 May";

async function eraseCase(t: TestContext, options: Pick<PostgresOptions, "payloadKeys"> = {}) {
  const given = await testStore(t, options);
  const { pool, schema, store } = given;
  const inbox = new TestRoute({ store, consumer });
  const admin = createAdmin({ store });
  const message = (id: string, payload: string = secret, key?: string) => ({
    ...{ producer: "shop", id, payload, key },
    headers: { note: `header of ${secret}` },
  });
  /** The tables that still hold the text, in a column or in a payload. */
  const leftIn = async (text: string): Promise<string[]> => {
    const { rows } = await pool.query<{ name: string }>(
      "select table_name as name from information_schema.tables where table_schema = $1 and table_type = 'BASE TABLE' order by 1",
      [schema],
    );
    const found: string[] = [];
    const hex = Buffer.from(text).toString("hex");
    for (const { name } of rows) {
      const { rowCount } = await pool.query(
        `select from ${name} r where strpos(r::text, $1) > 0 or strpos(r::text, $2) > 0`,
        [text, hex],
      );
      if (rowCount! > 0) found.push(name);
    }
    return found;
  };
  return { ...given, inbox, admin, message, leftIn };
}

test("erases a payload wherever it is kept, and the id stays known", async (t) => {
  const { pool, store, inbox, admin, message, leftIn } = await eraseCase(t);
  // It was rejected and repaired, then applied. Another payload was discarded, and a failed attempt quotes it.
  await inbox.process(message("order-17"), async () => quarantine(`no account for ${secret}`));
  const [entry] = await admin.listQuarantine();
  await admin.repair(entry!.id, { payload: "repaired" }, ann);
  await inbox.work(() => undefined, { untilDrained: true }).finished;
  await inbox.process(message("order-17", `again ${secret}`), async () => undefined);
  const [conflict] = await admin.listQuarantine({ status: "open" });
  await admin.decide("discard", conflict!.id, ann);
  const digest = identityDigest(consumer, identity("order-17"));
  await recordAttempt(
    store,
    { consumer, handlerVersion: "1" },
    {
      ...identity("order-17"),
      digest,
      fingerprint: { digest: "", mode: "b" },
      code: "handler-failed",
      error: `no account for ${secret}`,
    },
  );
  await pool.query(
    "insert into response (digest, consumer, status, headers, body) values ($1, $2, 200, '{}', convert_to($3, 'utf8'))",
    [digest, consumer, secret],
  );
  assert.deepEqual(await leftIn(secret), ["attempt", "quarantine", "response", "waiting"]);
  const counts = await admin.erase(consumer, identity("order-17"), ann, { dryRun: true });
  assert.equal((await leftIn(secret)).length, 4, "a dry run erases nothing");
  const erased = await admin.erase(consumer, identity("order-17"), ann);
  assert.deepEqual(erased, counts);
  assert.deepEqual(erased, { bodies: 1, quarantine: 2, responses: 1, attempts: erased.attempts, effects: 0 });
  assert.deepEqual(await leftIn(secret), []);
  const again = await inbox.process(message("order-17", "repaired"), async () => undefined);
  assert.equal(again.outcome, "duplicate");
  const [decision] = await admin.decisions();
  assert.deepEqual(
    [decision?.kind, decision?.by, decision?.why, decision?.subject["id"]],
    ["erase", "ann", "request of 3 May", "order-17"],
  );
  assert.deepEqual(Object.values(await admin.erase(consumer, identity("order-17"), ann)).filter(Boolean), []);
});

test("a message that is not processed yet is only erased if it is discarded, and is never applied", async (t) => {
  const { inbox, admin, message, leftIn } = await eraseCase(t);
  await inbox.accept(message("waiting"));
  await inbox.process(message("rejected"), async () => quarantine("unknown account"));
  for (const id of ["waiting", "rejected"]) {
    await assert.rejects(admin.erase(consumer, identity(id), ann), { code: "decision-needs" });
  }
  assert.deepEqual(await leftIn(secret), ["waiting"]);
  for (const id of ["waiting", "rejected"]) {
    await admin.erase(consumer, identity(id), ann, { discard: true });
  }
  assert.deepEqual(await leftIn(secret), []);
  const applied: string[] = [];
  const work = inbox.work(async ({ id }) => void applied.push(id), { untilDrained: true });
  await work.finished;
  for (const id of ["waiting", "rejected"]) {
    const again = await inbox.process(message(id), async () => void applied.push(id));
    assert.equal(again.settle, "ack");
  }
  assert.deepEqual(applied, []);
  assert.deepEqual(await leftIn(secret), [], "nor does a redelivery bring it back");
});

test("later messages with its key go on when a failed message is erased", async (t) => {
  const { inbox, admin, message } = await eraseCase(t);
  const handled: string[] = [];
  for (const id of ["first", "second"]) await inbox.accept(message(id, `{"id":"${id}"}`, "jane"));
  let failed: () => void = () => undefined;
  const once = new Promise<void>((resolve) => (failed = resolve));
  const work = inbox.work(async ({ id }) => {
    if (id === "first") {
      failed();
      throw new Error("not now");
    }
    handled.push(id);
  });
  await once;
  await work.stop();
  await admin.erase(consumer, identity("first"), ann, { discard: true });
  await inbox.work(async ({ id }) => void handled.push(id), { untilDrained: true }).finished;
  assert.deepEqual(handled, ["second"]);
});

test("erases what destinations answered to effects, but refuses while an effect is not sent", async (t) => {
  const { pool, inbox, admin, message, leftIn } = await eraseCase(t);
  await inbox.process(message("order-1", "x"), async (_message, { outbox }) => {
    outbox.send({ destination: "email", payload: secret });
    outbox.send({ id: "receipt-1", destination: "email", payload: secret });
  });
  await assert.rejects(
    admin.erase(consumer, identity("order-1"), ann),
    /2 effects of the message are not sent yet/,
  );
  // The relay has sent them; one answer quoted the body.
  await pool.query(
    `insert into attempt (position, digest, queue, tenant, producer, message_id, outcome, result)
     select position, digest, queue, tenant, producer, message_id, 'sent', $1 from waiting`,
    [secret],
  );
  await pool.query("delete from waiting");
  assert.equal((await admin.erase(consumer, identity("order-1"), ann)).effects, 2);
  assert.deepEqual(await leftIn(secret), []);
});

test("refuses while an effect is in a bundle", async (t) => {
  const { pool, inbox, admin, message } = await eraseCase(t);
  await inbox.process(message("order-1", "x"), async (_message, { outbox }) => {
    for (let i = 0; i < 20; i++) outbox.send({ destination: "email", payload: secret });
  });
  const { rowCount } = await pool.query("select from effect_bundle");
  assert.equal(rowCount, 1);
  await assert.rejects(
    admin.erase(consumer, identity("order-1"), ann),
    /20 effects of the message are not sent yet/,
  );
});

test("erases a message whose id is in the previous generation", async (t) => {
  const { pool, store, inbox, admin, message, leftIn } = await eraseCase(t);
  await inbox.process(message("order-1", "x"), async () => undefined);
  await pool.query(
    `insert into response (digest, consumer, status, headers, body)
     select digest, consumer, 200, '{}', convert_to($1, 'utf8') from message`,
    [secret],
  );
  const rotation = { windowMs: 1_000, skewMs: 0, lockTimeoutMs: 5_000 };
  assert.equal(await rotateLedger(store, rotation), "rotated");
  assert.equal((await pool.query("select from message")).rowCount, 0);
  assert.equal((await admin.erase(consumer, identity("order-1"), ann)).responses, 1);
  assert.deepEqual(await leftIn(secret), []);
});

test("an erasure needs who decides and why, and a known id", async (t) => {
  const { inbox, admin, message } = await eraseCase(t);
  await inbox.process(message("order-1", "x"), async () => undefined);
  await assert.rejects(admin.erase(consumer, identity("order-1"), { by: " ", why: "x" }), {
    code: "decision-needs",
  });
  await assert.rejects(admin.erase(consumer, identity("order-2"), ann), { code: "identity-unknown" });
  await assert.rejects(admin.erase("shipping", identity("order-1"), ann), { code: "identity-unknown" });
  assert.deepEqual(await admin.decisions(), []);
});

test("a message that is erased while a worker has it is applied or discarded, never both", async (t) => {
  const { pool, inbox, admin, message, leftIn } = await eraseCase(t);
  const ids = Array.from({ length: 40 }, (_, i) => `m${i}`);
  await inbox.accept(ids.map((id) => message(id)));
  const applied = new Set<string>();
  const work = inbox.work(async ({ id }, { tx }) => {
    await tx.query("select 1");
    applied.add(id);
  });
  await Promise.all(ids.map((id) => admin.erase(consumer, identity(id), ann, { discard: true })));
  await work.stop();
  const { rows } = await pool.query<{ id: string; applied: boolean; discarded: boolean }>(
    `select m.message_id as id, m.processed_at is not null as applied,
            exists (select from quarantine q where q.digest = m.digest and q.status = 'discarded') as discarded from message m`,
  );
  for (const row of rows) assert.notEqual(row.applied, row.discarded, row.id);
  for (const row of rows) if (row.applied) assert.ok(applied.has(row.id));
  assert.equal(rows.length, 40);
  assert.deepEqual(await leftIn(secret), []);
});

test("with payload keys no table holds the text of a payload, not even in errors, and an erasure leaves no key or type", async (t) => {
  const key = Buffer.alloc(32, 1);
  const payloadKeys = { current: () => ({ id: "k1", key }), byId: () => key };
  const { pool, schema, store, admin, leftIn } = await eraseCase(t, { payloadKeys });
  const text = "Jane Doe";
  const inbox = new TestRoute({ store, consumer, retry: { maxAttempts: 2, delayMs: 3_600_000 } });
  const message = (id: string) => ({
    producer: "shop",
    id,
    payload: text,
    key: `key of ${id}`,
    type: "jane.born",
  });

  // Errors that quote the body: of a rejected message, and of one that waits for its next attempt.
  await inbox.process(message("rejected"), (given) => {
    throw new PermanentError(`cannot read ${given.text()}`);
  });
  await inbox.accept(message("later"));
  const work = inbox.work((given) => {
    throw new Error(`not now, ${given.text()}`);
  });
  await until(async () => {
    const [row] = await createAdmin({ store }).listWaiting();
    return row?.error?.includes(text);
  });
  await work.stop();
  // The answer to a request.
  const webhook = { principal: () => ({ producer: "caller" }) };
  const receive = new TestRoute({ store, consumer, route: "pay", format: "idempotency-key", webhook })
    .open(() => Response.json({ name: text }, { headers: { location: `/${text}` } }))
    .receiver();
  const request = () =>
    new Request(`http://localhost/pay?name=${text}`, {
      ...{ method: "POST", headers: { "idempotency-key": '"k-1"' }, body: "{}" },
    });
  const first = await receive(request());
  const copy = await receive(request());
  assert.deepEqual([copy.status, await copy.text()], [first.status, await first.text()]);
  // What destinations say of effects.
  await inbox.process(message("effects"), (_, { outbox }) => {
    for (const destination of ["sent", "refused", "failed"]) outbox.send({ destination, payload: text });
  });
  const relay = createRelay({
    producer: consumer,
    store,
    destinations: {
      sent: (effect) => sent({ got: effect.text() }),
      refused: (effect) => refused(new Error(`no ${effect.text()}`)),
      failed: (effect) => {
        throw new Error(`not now, ${effect.text()}`);
      },
    },
  });
  await relay.start();
  await until(async () => {
    const { rows } = await pool.query("select distinct queue from attempt where starts_with(queue, '>')");
    return rows.length === 3;
  });
  await relay.stop();
  assert.deepEqual(await leftIn(text), []);
  assert.deepEqual(await leftIn(encodeURI(text)), []);

  // People with the keys read the errors.
  const desk = createAdmin({ store });
  const [entry] = await desk.listQuarantine();
  const errors = [
    entry?.error,
    (await desk.show(entry!.id))?.error,
    (await desk.groupQuarantine())[0]?.error,
    (await desk.explain({ id: "later" }))[0]?.attempts[0]?.error,
  ];
  for (const error of errors) assert.match(error ?? "", /Jane Doe/);
  await assert.rejects(desk.listQuarantine({ text }), { code: "invalid-option" });
  const [closed] = await createAdmin({ store: postgres(pool, { schema }) }).listQuarantine();
  assert.equal(closed?.error, '(encrypted with the payload key "k1")');

  await admin.erase(consumer, identity("rejected"), ann, { discard: true });
  await admin.erase(consumer, identity("later"), ann, { discard: true });
  // The next worker finds that nothing waits for the keys.
  await inbox.work(() => undefined, { untilDrained: true }).finished;
  assert.deepEqual(await leftIn("key of rejected"), []);
  assert.deepEqual(await leftIn("key of later"), []);
  assert.deepEqual(await leftIn("jane.born"), []);
});

test("the command names an archive that still has the payload", async (t) => {
  const { store, inbox } = await testDesk(t);
  const message = { producer: "shop", id: "p-1", payload: secret };
  await new TestRoute({ store, consumer }).process(message, () => []);
  await new TestRoute({ store, consumer: "archive" }).accept(message);
  const erase = async (name: string, ...more: string[]) =>
    (await inbox("erase", "p-1", "--consumer", name, "--producer", "shop", "--why", "asked", ...more)).stderr;
  const said = await erase(consumer);
  assert.match(said, /archive still has its payload/);
  assert.doesNotMatch(said, /Nothing of/);
  await erase("archive", "--discard");
  assert.match(await erase(consumer), /Nothing of p-1 is kept but its id/);
});

test("the command names an entry that keeps the batch in which the message came", async (t) => {
  const { store, inbox } = await testDesk(t);
  const event = { specversion: "1.0", type: "paid", source: "shop", id: "p-1", data: secret };
  const headers = { "content-type": "application/cloudevents-batch+json" };
  for (const one of createItemReader(formats.cloudevents()).read({
    body: JSON.stringify([event, 7]),
    headers,
  }))
    await new TestRoute({ store, consumer }).process(one, () => []);
  const erase = async () =>
    (await inbox("erase", "p-1", "--consumer", consumer, "--producer", "shop", "--why", "asked")).stderr;
  const said = await erase();
  assert.match(said, /1 delivery without an id, which may contain the message: entry 1\./);
  assert.doesNotMatch(said, /Nothing of/);
  const admin = createAdmin({ store });
  await admin.decide("discard", "1", ann);
  assert.match(await erase(), /entry 1\./);
  await admin.purge({ decidedBeforeMs: 0 }, ann);
  assert.match(await erase(), /Nothing of p-1 is kept but its id/);
});
