import assert from "node:assert/strict";
import { test } from "node:test";
import { WebhooksInHand } from "../../../src/inbox/stored-webhooks/webhooks-in-hand.ts";
import type { Driver } from "../../../src/store/drivers/driver.ts";

const driver = {} as Driver;

test("a stop gives up on a webhook only once, and still waits for one that came later", async () => {
  const webhooks = new WebhooksInHand();
  const leaveHanging = webhooks.enter();
  assert.equal(await webhooks.finish(driver, 0), 1);
  assert.equal(await webhooks.finish(driver, 0), 0);

  const leaveLater = webhooks.enter();
  const events: string[] = [];
  const finished = webhooks.finish(driver, 60_000).finally(() => events.push("finished"));
  leaveHanging();
  await new Promise(setImmediate);
  events.push("stored");
  leaveLater();
  assert.deepEqual([await finished, events], [0, ["stored", "finished"]]);
});
