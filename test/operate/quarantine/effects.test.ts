import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { z } from "zod";
import { byType } from "../../../src/inbox/handlers/by-type.ts";
import { createAdmin } from "../../../src/operate/admin.ts";
import type { Admin } from "../../../src/operate/admin-types.ts";
import { refused, sent, type Destination } from "../../../src/relay.ts";
import type { QuarantineRow } from "../../../src/store/quarantine/quarantine-row.ts";
import { testOutbox, type TestOutbox } from "../../outbox/support.ts";
import { effect, startRelay, until } from "../../relay/support.ts";
import type { Scope } from "../../support/cleanup.ts";
import { ann, codeOf } from "./support.ts";
import { hiding } from "../../support/hiding.ts";

interface Place extends TestOutbox {
  readonly admin: Admin;
  /** Ids and payloads that the destination took, in order. */
  readonly arrived: string[];
  /** Ids that the destination refuses from now on. */
  readonly refusing: Set<string>;
  /** Each id that was sent, in order. */
  readonly tried: string[];
  /** Requests effects: `a1` has the key `a`. */
  readonly ask: (...ids: readonly string[]) => Promise<unknown>;
  /** Resolves with the open entries when there are so many. */
  readonly open: (count: number) => Promise<readonly QuarantineRow[]>;
}

/** An outbox with a running relay whose destination refuses what is in `refusing`. */
async function place(
  t: Scope,
  options: Parameters<typeof testOutbox>[1] = {},
  destination: Partial<Destination> = {},
): Promise<Place> {
  const outbox = await testOutbox(t, options);
  const [arrived, tried, refusing] = [[] as string[], [] as string[], new Set<string>()];
  await startRelay(t, outbox, {
    there: {
      async deliver(given) {
        tried.push(given.id);
        if (refusing.has(given.id)) return refused(new Error(`no account "${given.id}"`));
        arrived.push(`${given.id} ${given.text()}`);
        return sent({ taken: given.id });
      },
      ...destination,
    },
  });
  const admin = createAdmin({ store: outbox.store });
  const effects = (ids: readonly string[]) =>
    ids.map((id) => effect(id, { key: id.replace(/\d+$/, ""), payload: `p-${id}` }));
  return {
    ...{ ...outbox, admin, arrived, tried, refusing },
    ask: (...ids) => outbox.commit((client) => outbox.outbox.sendAll(client, effects(ids))),
    open: (count) =>
      until(
        () => admin.listQuarantine({ limit: 1_000 }),
        (rows) => rows.length === count,
      ),
  };
}

test("a refused effect that is retried is sent before later effects of its key, which waited for the decision", async (t) => {
  const { admin, arrived, refusing, ask, open } = await place(t);
  refusing.add("a1");
  await ask("a1", "a2", "b1", "a3");
  const [entry] = await open(1);
  assert.deepEqual(
    [entry!.destination, entry!.messageId, entry!.key, entry!.code, entry!.status, entry!.payloadBytes],
    ["there", "a1", "a", "destination-refused", "open", 4],
  );
  await until(() => arrived.length === 1);
  assert.deepEqual(arrived, ["b1 p-b1"]);
  const waiting = await until(
    () => admin.listWaiting(),
    (rows) => rows.every(({ state }) => state === "behind"),
  );
  assert.deepEqual(
    waiting.map(({ messageId }) => messageId),
    ["a2", "a3"],
  );
  refusing.clear();
  const decision = await admin.decide("retry", entry!.id, ann);
  await until(() => arrived.length === 4);
  assert.deepEqual(arrived.slice(1), ["a1 p-a1", "a2 p-a2", "a3 p-a3"]);
  const shown = await admin.show(entry!.id);
  assert.deepEqual(
    [shown!.status, shown!.decisionId, shown!.decision, shown!.decidedBy, shown!.why],
    ["retried", decision, "retry", ann.by, ann.why],
  );
});

test("a refused effect that is discarded is not sent, and later effects of its key are", async (t) => {
  const { admin, arrived, refusing, ask, open, waiting } = await place(t);
  refusing.add("a1");
  await ask("a1", "a2", "a3");
  const [entry] = await open(1);
  await admin.decide("discard", entry!.id, ann);
  await until(() => arrived.length === 2);
  assert.deepEqual(arrived, ["a2 p-a2", "a3 p-a3"]);
  assert.deepEqual((await admin.show(entry!.id))!.body!.payload, { kind: "text", text: "p-a1", bytes: 4 });
  const explained = async (): Promise<unknown> =>
    (await admin.explain({ id: "a1", destination: "there", producer: "orders" }))[0]!.state;
  assert.equal(await explained(), "discarded");
  // It stays known, also without its body: requested again, it is not sent.
  assert.equal(await admin.purge({ decidedBeforeMs: 0 }, ann), 1);
  assert.equal(await explained(), "discarded");
  // The relay records an effect as sent after the destination has it.
  await until(waiting, (left) => left.length === 0);
  await ask("a1");
  assert.deepEqual(await waiting(), []);
});

test("an effect that is refused again needs another decision", async (t) => {
  const { admin, arrived, tried, refusing, ask, open } = await place(t);
  refusing.add("a1");
  await ask("a1", "a2");
  const [first] = await open(1);
  await admin.decide("retry", first!.id, ann);
  const [second] = await until(
    () => admin.listQuarantine(),
    (rows) => rows.length === 1 && rows[0]!.id !== first!.id,
  );
  assert.equal(second!.previousId, first!.id);
  assert.equal(await codeOf(admin.decide("retry", first!.id, ann)), "already-decided");
  assert.deepEqual(tried, ["a1", "a1"]);
  await admin.decide("discard", second!.id, ann);
  await until(() => arrived.length === 1);
  const all = await admin.listQuarantine({ status: "all" });
  assert.deepEqual(
    all.map(({ status, attempts }) => [status, attempts]),
    [
      ["discarded", 2],
      ["retried", 1],
    ],
  );
});

test("with afterRefusal go-on later effects of the key do not wait for the decision", async (t) => {
  const { admin, arrived, refusing, ask, open } = await place(t, {}, { afterRefusal: "go-on" });
  refusing.add("a1");
  await ask("a1", "a2");
  const [entry] = await open(1);
  await until(() => arrived.length === 1);
  refusing.clear();
  await admin.decide("retry", entry!.id, ann);
  await until(() => arrived.length === 2);
  await ask("a3");
  await until(() => arrived.length === 3);
  assert.deepEqual(arrived, ["a2 p-a2", "a1 p-a1", "a3 p-a3"]);
});

test("a repaired effect keeps its id, and its first payload stays the one that the id stands for", async (t) => {
  const { admin, arrived, refusing, ask, open, commit, outbox } = await place(t);
  refusing.add("a1");
  await ask("a1", "a2");
  const [entry] = await open(1);
  for (const changes of [
    {},
    { payload: "p-a1" },
    { payload: "\ud800" },
    { headers: { a: 1 as never } },
    { id: "a9" },
  ])
    assert.equal(
      await codeOf(admin.repair(entry!.id, changes, ann)),
      "decision-needs",
      JSON.stringify(changes),
    );
  const preview = await admin.previewRepair(entry!.id, { payload: "fixed" });
  assert.match(preview.diff, /-p-a1\n\+fixed/);
  refusing.clear();
  await admin.repair(entry!.id, { payload: "fixed" }, ann);
  await until(() => arrived.length === 2);
  assert.deepEqual(arrived, ["a1 fixed", "a2 p-a2"]);
  const shown = await admin.show(entry!.id);
  assert.equal(shown!.status, "repaired");
  assert.deepEqual(shown!.body!.payload, { kind: "text", text: "p-a1", bytes: 4 });
  assert.equal(await codeOf(admin.repair(entry!.id, { payload: "again" }, ann)), "already-decided");
  assert.equal(await codeOf(admin.previewRepair(entry!.id, { payload: "again" })), "already-decided");
  await commit(async (client) => {
    const again = await outbox.send(client, effect("a1", { key: "a", payload: "p-a1" }));
    assert.equal(again.fresh, false);
  });
});

test("the schemas of a byType handler do not apply to an effect of the same type", async (t) => {
  const { store, refusing, ask, open } = await place(t);
  refusing.add("a1");
  await ask("a1");
  const [entry] = await open(1);
  const handler = byType({ paid: { validate: z.number(), handler: () => [] } }, { others: "ignore" });
  const { diff } = await createAdmin({ store, handler }).previewRepair(entry!.id, {
    type: "paid",
    payload: "fixed",
  });
  assert.match(diff, /-p-a1\n\+fixed/);
});

test("retry, repair and discard of one effect at once: one of them counts, and it is sent at most once", async (t) => {
  const { admin, arrived, refusing, ask, open, waiting, pool } = await place(t);
  refusing.add("a1");
  await ask("a1");
  const [entry] = await open(1);
  refusing.clear();
  const codes = await Promise.all([
    codeOf(admin.decide("retry", entry!.id, ann)),
    codeOf(admin.decide("discard", entry!.id, ann)),
    codeOf(admin.repair(entry!.id, { payload: "fixed" }, ann)),
  ]);
  assert.deepEqual(codes.toSorted(), ["already-decided", "already-decided", "done"]);
  await pool.query("delete from waiting where state = 'discarded'");
  await until(waiting, (left) => left.length === 0);
  assert.ok(arrived.length <= 1);
});

test("encrypted payloads are shown to those who have the keys, stay encrypted after a repair, and are never stored as text", async (t) => {
  const key = { id: "k1", key: randomBytes(32) };
  const { admin, store, arrived, refusing, open, commit, outbox, pool } = await place(t, {
    payloadKeys: { current: () => key, byId: () => key },
  });
  refusing.add("secret");
  const headers = { authorization: "Bearer x", trace: "t" };
  await commit((client) =>
    outbox.send(client, effect("secret", { payload: '{"card":"4111222233334444"}', headers })),
  );
  const [entry] = await open(1);
  assert.equal(entry!.payloadBytes, 27);
  assert.equal(entry!.error, 'no account "secret"');
  const redacted = createAdmin({ store: hiding(store, { redact: ["/card"] }) });
  const shown = await redacted.show(entry!.id);
  assert.deepEqual(shown!.body!.payload, { kind: "text", text: '{"card":"***:/card"}', bytes: 27 });
  assert.deepEqual(shown!.body!.headers, { authorization: "***", trace: "t" });
  assert.equal(
    Buffer.from((await admin.entry(entry!.id))!.body!.payload!).toString(),
    '{"card":"4111222233334444"}',
  );
  assert.equal(await codeOf(admin.listQuarantine({ text: "account" })), "invalid-option");
  refusing.clear();
  await admin.repair(entry!.id, { payload: '{"card":"4222333344445555"}' }, ann);
  await until(() => arrived.length === 1);
  assert.equal(arrived[0], 'secret {"card":"4222333344445555"}');
  const { rows } = await pool.query<{ text: string }>(
    "select q::text as text from quarantine q union all select a::text from attempt a",
  );
  for (const { text } of rows) {
    for (const hidden of ["4111222233334444", "4222333344445555", "Bearer", "no account"]) {
      assert.equal(text.includes(hidden), false);
      assert.equal(text.includes(Buffer.from(hidden).toString("hex")), false);
    }
  }
});

test("status tells how each destination is doing", async (t) => {
  const { admin, refusing, ask, open, commit, outbox } = await place(t);
  refusing.add("a1");
  await ask("a1", "a2");
  await commit((client) =>
    outbox.sendAll(client, [
      effect("later", { delayMs: 3_600_000 }),
      effect("lost", { destination: "elsewhere" }),
    ]),
  );
  await open(1);
  const [elsewhere, there] = await until(
    () => admin.status(),
    (rows) => rows[1]?.behind === 1,
  );
  assert.deepEqual(
    [elsewhere!.destination, elsewhere!.ready, elsewhere!.workers, elsewhere!.quarantined],
    ["elsewhere", 1, 0, 0],
  );
  assert.ok(elsewhere!.oldestMs! >= 0);
  assert.deepEqual(
    [there!.destination, there!.ready, there!.scheduled, there!.behind, there!.quarantined, there!.workers],
    ["there", 0, 1, 1, 1, 1],
  );
  assert.ok(there!.oldestQuarantinedMs! >= 0);
  assert.equal(await admin.countWaiting({ destination: "there" }), 2);
});
