import assert from "node:assert/strict";
import test from "node:test";
import { nats } from "../../../src/nats.ts";
import { formats } from "../../../src/index.ts";
import { backUp } from "../../system/failover/backup.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";
import { testStream } from "./support.ts";

test("after an old dump is restored, the stream is read again", async (t) => {
  const at = await testStream(t);
  if (at === undefined) return;
  const given = await testInbox(t);
  const { jetstream, stream, consumer } = at;
  const identity = formats.header({ idHeader: "Nats-Msg-Id", producer: "shop" });
  const consume = async (id: string, total: number): Promise<void> => {
    await at.publish("{}", id);
    const run = given.inboxWith({}).run(nats({ jetstream, stream, consumer, identity }), recordEffect);
    onTestEnd(t, async () => void (await run.stop()));
    await until(given.effects, (effects) => Object.keys(effects).length === total);
    await run.stop();
  };
  await consume("a", 1);
  const restore = await backUp(given);
  await consume("b", 2);
  await restore();
  await consume("c", 3);
  assert.deepEqual(await given.effects(), { a: 1, b: 1, c: 1 });
});
