import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { Chain } from "../../src/store/transaction/chain.ts";
import { scriptedConnection, type ScriptedConnection } from "./scripted-connection.ts";

/** `next` begins a transaction of one chain. `taken`: the connections that it has asked the pool for. */
function testChain(t: TestContext) {
  // A chain ends after a second.
  t.mock.method(performance, "now", () => 0);
  const chain = new Chain({ connections: 0 });
  const taken: ScriptedConnection[] = [];
  const connect = async (): Promise<ScriptedConnection> => {
    taken.push(scriptedConnection());
    return taken.at(-1)!;
  };
  return { taken, next: async () => chain.next(connect) };
}

test("a statement that comes after its COMMIT does not run in the next transaction", async (t) => {
  const { next, taken } = testChain(t);
  const first = await next();
  await first.query("commit");
  const second = await next();
  await second.query("begin");
  await assert.rejects(first.query("rollback"), { code: "transaction-sealed" });
  first.release();
  await second.query("commit");
  second.release();
  assert.deepEqual(
    taken.map(({ calls }) => calls),
    [["commit", "begin", "commit", "release"]],
  );
});

test("only one transaction follows a COMMIT on its connection", async (t) => {
  const { next, taken } = testChain(t);
  await (await next()).query("commit");
  await (await next()).query("second");
  await (await next()).query("third");
  assert.deepEqual(
    taken.map(({ calls }) => calls),
    [["commit", "second"], ["third"]],
  );
});

test("a connection in doubt is closed, also if another transaction is on it", async (t) => {
  const { next, taken } = testChain(t);
  const first = await next();
  await first.query("commit");
  await next();
  first.discard();
  assert.deepEqual(taken[0]!.calls, ["commit", "discard"]);
});

test("both transactions on a connection hear that it is lost, and no third one gets it", async (t) => {
  const { next, taken } = testChain(t);
  const told: string[] = [];
  for (const name of ["first", "second"]) {
    const transaction = await next();
    transaction.onLost(() => told.push(name));
    await transaction.query("commit");
  }
  taken[0]!.lose(new Error("cut"));
  assert.deepEqual(told, ["first", "second"]);
  await next();
  assert.equal(taken.length, 2);
});
