import assert from "node:assert/strict";
import { test } from "node:test";
import { formats, type Message } from "../../src/index.ts";
import { findRecordsOf } from "../../src/store/replay/find-records.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { inboxDatabase } from "../support/postgres.ts";
import { TestRoute } from "../support/route.ts";
import { mended, openShop } from "./shop.ts";

const done = (): never[] => [];
const outcomes = (all: readonly { readonly outcome: string }[]): string[] =>
  all.map(({ outcome }) => outcome);

function delivery(id: string, hook = "12", body = "{}"): Message {
  const [item] = formats
    .github()
    .read({ body, headers: { "x-github-delivery": id, "x-github-hook-id": hook } });
  assert.ok(item?.kind === "message");
  return item.received as Message;
}

test("a message that the ledger has under its former identity is not new, whichever way it comes", async (t) => {
  const shop = openShop(await inboxDatabase(t));
  const inbox = new TestRoute({ store: shop.store, consumer: "hooks", lanes: 1 });
  const { answers } = inbox.open(done).engine;
  const applied = { tenant: "", producer: "github", id: "applied", payload: "{}" };
  await inbox.process(applied, done);
  await answers.keepNow(applied, { request: "", status: 201, headers: {}, body: Buffer.from("ok") });
  await inbox.accept({ ...applied, id: "waits" });
  // Two hooks have the same former identity.
  const copies = () => [
    delivery("waits"),
    delivery("applied"),
    delivery("applied", "13"),
    delivery("applied"),
  ];
  const known = ["stored", "duplicate", "duplicate", "duplicate"];

  assert.deepEqual(outcomes(await inbox.processBatch(copies(), done)), known);
  assert.deepEqual(outcomes(await inbox.accept(copies())), known);
  const tx = await shop.pool.connect();
  onTestEnd(t, () => tx.release(true));
  await tx.query("begin");
  const accepted = [];
  for (const copy of copies()) accepted.push(await inbox.acceptInTransaction(tx, copy));
  assert.deepEqual(outcomes(accepted), known);
  assert.equal((await inbox.processInTransaction(tx, delivery("applied"), done)).outcome, "duplicate");
  await tx.query("commit");
  assert.equal(await shop.admin.countWaiting(), 1);
  assert.equal((await answers.find(delivery("applied")))?.status, 201);
  assert.equal((await findRecordsOf(shop.store, inbox, [delivery("applied")]))[0]?.applied, true);

  assert.equal((await inbox.process(delivery("applied", "12", "[1]"), done)).outcome, "conflict");
  await assert.rejects(shop.admin.decide("retry", "1", mended), /applied/);
  assert.deepEqual(outcomes(await inbox.processBatch([delivery("new"), delivery("new", "13")], done)), [
    "applied",
    "applied",
  ]);
});
