import assert from "node:assert/strict";
import test from "node:test";
import { createItemReader } from "../../../src/message/formats/read-items.ts";
import type { SqsEvent } from "../../../src/brokers/sqs/lambda-event.ts";
import { header, sqs } from "../../../src/message/formats/public.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import { lambdaOf } from "./lambda-of.ts";

function envelope(MessageId: string, id: string): string {
  const attributes = { "ce-specversion": "1.0", "ce-id": id, "ce-source": "shop", "ce-type": "paid" };
  const MessageAttributes = Object.fromEntries(
    Object.entries(attributes).map(([name, Value]) => [name, { Type: "String", Value }]),
  );
  return JSON.stringify({ Type: "Notification", MessageId, TopicArn: "t", Message: "{}", MessageAttributes });
}

const eventOf = (body: string): SqsEvent => ({
  Records: [
    {
      messageId: "m",
      eventSourceARN: "q.fifo",
      messageAttributes: {},
      attributes: { MessageGroupId: "g" },
      body,
    },
  ],
});

test("attributes in an SNS envelope are read as with raw delivery, by every format", async (t) => {
  const { inbox, effects, quarantined } = await testInbox(t);
  const identities = [
    sqs({ producer: "shop", idFrom: "broker" }),
    "cloudevents",
    header({ idHeader: "ce-id", producer: "shop" }),
  ] as const;
  for (const [i, identity] of identities.entries())
    for (const copy of ["first", "second"])
      await lambdaOf(inbox, recordEffect, { identity })(eventOf(envelope(`${copy}${i}`, `p${i}`)));
  assert.deepEqual([await effects(), await quarantined()], [{ p0: 1, p1: 1, p2: 1 }, []]);
});

test("a CloudEvent that 0.1.0 stored under its SNS MessageId is not applied again", async (t) => {
  const { inbox, effects } = await testInbox(t);
  const old = { producer: "shop", payload: "{}" };
  for (const id of ["sns1", "sns2"]) await inbox.process({ ...old, id }, recordEffect);
  await inbox.accept({ ...old, id: "sns3" });

  const lambda = lambdaOf(inbox, recordEffect, { identity: sqs({ producer: "shop", idFrom: "broker" }) });
  for (const n of [1, 3])
    assert.deepEqual(await lambda(eventOf(envelope(`sns${n}`, `p${n}`))), { batchItemFailures: [] });
  const items = createItemReader(sqs({ producer: "shop", idFrom: "broker" }));
  await inbox.accept([2, 4].flatMap((n) => items.read({ body: envelope(`sns${n}`, `p${n}`) })));
  await inbox.work(recordEffect, { untilDrained: true }).finished;
  assert.deepEqual(await effects(), { sns1: 1, sns2: 1, sns3: 1, p4: 1 });
});
