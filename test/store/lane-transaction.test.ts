import assert from "node:assert/strict";
import { test } from "node:test";
import type { StoreCore } from "../../src/store/connection.ts";
import { unclearAnswer } from "../../src/store/stated-answer.ts";
import { laneTransaction } from "../../src/store/transaction/lane-transaction.ts";
import { scriptedConnection } from "./scripted-connection.ts";
import { name } from "./support.ts";

function scripted(answer?: Parameters<typeof scriptedConnection>[0]) {
  const connection = scriptedConnection(answer);
  const store = { schema: "inbox", sealer: { seals: false } } as StoreCore;
  const tx = laneTransaction(store, connection, name, {
    isolation: "read committed",
    claimLockTimeoutMs: 100,
    workLockTimeoutMs: undefined,
    connectTimeoutMs: 1_000,
    keys: ["k"],
  });
  return { tx, calls: connection.calls };
}

const serverError = (code: string): Error => Object.assign(new Error(code), { code });

test("only the answer COMMIT counts, a connection in doubt is closed, and no ROLLBACK follows", async () => {
  for (const [answer, code, end] of [
    [{ command: "ROLLBACK" }, "commit-refused", "release"],
    [serverError("23503"), "23503", "release"],
    [{ command: "SELECT" }, "commit-unknown", "discard"],
    [{ command: "" }, "commit-unknown", "discard"],
    [serverError("57P01"), "commit-unknown", "discard"],
    [new Error("cut"), "commit-unknown", "discard"],
  ] as const) {
    const { tx, calls } = scripted(() => answer);
    await assert.rejects(tx.commit(), { code });
    await tx.rollback();
    assert.deepEqual(calls, ["commit", end], code);
  }
});

test("a connection that gave an unclear answer is closed after the rollback", async () => {
  const { tx, calls } = scripted();
  await tx.rollback(unclearAnswer());
  assert.deepEqual(calls, ["rollback", "discard"]);
});

test("keys count as locked only if the server says so", async () => {
  const { tx } = scripted(() => ({ rows: [{ isolation: "read committed" }] }));
  assert.equal(await tx.waitForKey(1, true), "held");
  await assert.rejects(tx.tryKeys(), { code: "store-unavailable" });
});
