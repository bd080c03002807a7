import assert from "node:assert/strict";
import test from "node:test";
import { createMessage, type Delivery, type Intake, type Source } from "../../../src/index.ts";
import { message, recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { ownServer } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";

test("no message begins on another server before the source was asked to read again", async (t) => {
  const server = await ownServer(t);
  const { inboxWith, pool } = await testInbox(
    t,
    { limits: { progressEveryMs: 36_000_000 } },
    { url: server.url },
  );
  for (const mode of ["inline", "store-first"] as const) {
    let intake: Intake | undefined;
    let looks = 0;
    const inHand: Delivery[] = [];
    const settled: string[] = [];
    const source: Source = {
      name: "log",
      start: async (given) => void (intake = given),
      settle: async (list) => void settled.push(...list.map(([, { kind }]) => kind)),
      stop: async () => undefined,
      close: async () => undefined,
      // A look that the outage causes is still under way when the next message comes.
      settledRecords: () => until(() => looks === 0 || inHand.length > 0).then(() => []),
      readAgain() {
        looks++;
        return inHand;
      },
    };
    const run = inboxWith({ consumer: mode }).run(source, recordEffect, { mode });
    onTestEnd(t, async () => void (await run.stop()));
    await until(() => looks > 0);
    await server.restart();
    inHand.push({ received: createMessage(message("new")), redelivered: false });
    await intake!.deliver(inHand);
    await until(() => settled.length > 0);
    assert.deepEqual(settled, ["release"], mode);
    await run.stop();
  }
  assert.equal((await pool.query("select from message")).rowCount, 0);
});
