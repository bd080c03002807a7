import assert from "node:assert/strict";
import { test } from "node:test";
import { receiveMessage, type Delivery, type Origin, type Source } from "../../src/index.ts";
import { rejectMessage } from "../../src/message/reject-message.ts";
import { originText, readOrigin } from "../../src/message/origin.ts";
import { createAdmin } from "../../src/operate/admin.ts";
import { explain } from "../../src/operate/explain.ts";
import { findEntry } from "../../src/store/quarantine/find-entry.ts";
import { testInbox } from "./support.ts";
import { TestRoute } from "../support/route.ts";

const from = (offset: number): Origin => ({ source: "payments", partition: 3, position: String(offset) });

/** Delivers messages with the ids, each from its own offset, and an unreadable one. It ends when all are settled. */
function topic(ids: readonly string[]): Source {
  let open = ids.length + 1;
  let end: () => void;
  return {
    name: "topic",
    async start(intake) {
      end = intake.end;
      const readable = ids.map((id, offset) =>
        receiveMessage({
          producer: "shop",
          id,
          payload: "{}",
          origin: from(offset),
          headers: { ":origin": "elsewhere@0" },
        }),
      );
      const unreadable = rejectMessage({ code: "malformed", text: "no JSON", bytes: null, origin: from(99) });
      const deliveries = [...readable, unreadable].map((received): Delivery => ({
        received,
        redelivered: false,
      }));
      await intake.deliver(deliveries);
    },
    async settle(settlements) {
      open -= settlements.length;
      if (open === 0) end();
    },
    stop: async () => undefined,
    close: async () => undefined,
  };
}

test("the record that brought a message reaches each attempt, its entry in quarantine, and explain", async (t) => {
  const { store, pool } = await testInbox(t);
  const consumer = "accounting";
  const inbox = new TestRoute({ store, consumer, keepOrigin: true, retry: { delayMs: 1 } });
  const seen: [string, Origin | undefined][] = [];
  await inbox.run(topic(["applied", "again"]), (message) => {
    seen.push([message.id, message.origin]);
    if (message.id === "again" && seen.filter(([id]) => id === "again").length < 2)
      throw new Error("not yet");
  }).finished;
  const worker = inbox.work((message) => void seen.push([message.id, message.origin]));
  t.after(() => worker.stop());
  while (seen.filter(([id]) => id === "again").length < 2)
    await new Promise((resolve) => setTimeout(resolve, 10));
  await worker.stop();
  // Messages without a key have no order.
  assert.deepEqual(
    seen.sort(([a], [b]) => (a < b ? -1 : 1)),
    [
      ["again", from(1)],
      ["again", from(1)],
      ["applied", from(0)],
    ],
  );
  const explained = async (id: string) =>
    (await explain(store, { id, consumer, producer: "shop" }))[0]!.ledger!;
  assert.equal((await explained("applied")).origin, "payments[3]@0");
  assert.equal((await explained("applied")).storedAt, undefined);
  const again = await explained("again");
  assert.equal(again.origin, "payments[3]@1");
  assert.ok(again.storedAt! < again.processedAt!, "the time of receipt stays");
  const { rows } = await pool.query<{ id: string }>("select id::text as id from quarantine");
  assert.equal((await findEntry(store, rows[0]!.id))?.body?.origin, "payments[3]@99");

  const mended = { producer: "shop", id: "mended", payload: "{}" };
  await createAdmin({ store }).repair(rows[0]!.id, mended, { by: "ann", why: "a test" });
  const origin = await new Promise((resolve) => {
    const second = inbox.work((message) => resolve(message.origin));
    t.after(() => second.stop());
  });
  assert.deepEqual(origin, from(99), "a repair keeps it");
});

test("an origin can be read from its text", () => {
  for (const origin of [from(7), { source: "a@b[1]", position: "x" }, { source: "a", position: "" }] as const)
    assert.deepEqual(
      readOrigin(originText(origin)),
      origin.source === "a@b[1]" ? { source: "a@b", partition: 1, position: "x" } : origin,
    );
  assert.equal(readOrigin(""), undefined);
});
