import assert from "node:assert/strict";
import { test } from "node:test";
import { again, createAdmin, sent } from "../../src/index.ts";
import type { Destination } from "../../src/relay/destination.ts";
import { keepLog } from "../support/log.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, startRelay, until } from "./support.ts";

const execution = (kind: string, status: string) => ({
  executionArn: `arn:aws:states:eu-west-1:1:${kind}:pay:1`,
  status,
});
const taskMissing = { arn: "arn:aws:ecs:eu-west-1:1:task/shop/1", reason: "MISSING" };
const delivery = (DeliveryStatus: string) => ({ "+4930123": { DeliveryStatus } });
const put = { PutRequest: { Item: {} } };

/** For each call, a result that reports a failure, and the nearest results that do not. */
const calls: Readonly<Record<string, readonly [failure: object, ...successes: object[]]>> = {
  PublishBatch: [{ Failed: [{ Id: "1" }] }, { Successful: [{ Id: "1" }] }],
  PutTargets: [
    { FailedEntryCount: 1, FailedEntries: [{}] },
    { FailedEntryCount: 0, FailedEntries: [] },
  ],
  PutRecords: [
    { FailedRecordCount: 1, Records: [{}] },
    { FailedRecordsCount: 1, JobStatus: "FAILED" },
  ],
  PutRecordBatch: [
    { FailedPutCount: 1, RequestResponses: [{}] },
    { FailedPutCount: 0, RequestResponses: [{}] },
  ],
  SendBulkEmail: [
    { BulkEmailEntryResults: [{ Status: "SUCCESS" }, { Status: "ACCOUNT_THROTTLED" }] },
    { BulkEmailEntryResults: [{ Status: "SUCCESS" }] },
  ],
  SendBulkTemplatedEmail: [
    { Status: [{ Status: "MessageRejected" }] },
    { Status: [{ Status: "Success" }, { MessageId: "m" }] },
    { Status: "Failed" },
  ],
  SendMessages: [
    { MessageResponse: { Result: delivery("THROTTLED") } },
    { MessageResponse: { Result: delivery("SUCCESSFUL"), EndpointResult: delivery("DUPLICATE") } },
  ],
  SendUsersMessages: [
    { SendUsersMessageResponse: { Result: { ann: delivery("OPT_OUT") } } },
    { SendUsersMessageResponse: { Result: { ann: delivery("SUCCESSFUL") } } },
  ],
  Invoke: [
    { StatusCode: 200, FunctionError: "Unhandled" },
    { StatusCode: 200, Payload: Buffer.from('{"success":false,"errorType":"Declined"}') },
    { StatusCode: 202 },
  ],
  StartSyncExecution: [
    execution("express", "TIMED_OUT"),
    { ...execution("express", "SUCCEEDED"), billingDetails: {} },
    { ...execution("execution", "FAILED"), error: "Declined" },
  ],
  RunTask: [
    { tasks: [], failures: [{ reason: "RESOURCE:MEMORY" }] },
    { tasks: [{}], failures: [] },
    { tasks: [], failures: [taskMissing] },
    { services: [], failures: [{ reason: "MISSING" }] },
  ],
  CancelJobs: [
    { successful: [], errors: [{ job: "1" }] },
    { successful: ["1"], errors: [] },
  ],
  BatchWriteItem: [
    { UnprocessedItems: { payout: [put] } },
    { UnprocessedItems: {} },
    { Responses: {}, UnprocessedKeys: { payout: {} } },
  ],
  BatchExecuteStatement: [
    { Responses: [{}, { Error: { Code: "ThrottlingError" } }] },
    { Responses: [{ Item: { Error: { S: "declined" } } }] },
  ],
  DeleteObjects: [
    { Errors: [{ Key: "a", Code: "AccessDenied" }] },
    { Deleted: [{ Key: "a" }] },
    { SecretValues: [], Errors: [{ SecretId: "a" }] },
  ],
  PutLogEvents: [
    { rejectedLogEventsInfo: { tooNewLogEventStartIndex: 0 } },
    { rejectedEntityInfo: { errorType: "InvalidEntity" } },
  ],
  PutTraceSegments: [{ UnprocessedTraceSegments: [{}] }, { UnprocessedTraceSegments: [] }],
  BatchPutMessage: [{ BatchPutMessageErrorEntries: [{}] }, { BatchPutMessageErrorEntries: [] }],
  BatchPutAssetPropertyValue: [
    { errorEntries: [{}] },
    { errorEntries: [] },
    { errorEntries: [{}], successEntries: [] },
  ],
  BatchImportFindings: [
    { FailedCount: 1, FailedFindings: [{}] },
    { FailedCount: 0, FailedFindings: [] },
  ],
  BatchUpdateFindings: [
    { ProcessedFindings: [], UnprocessedFindings: [{}] },
    { ProcessedFindings: [{}], UnprocessedFindings: [] },
  ],
  BatchPutDocument: [{ FailedDocuments: [{}] }, { FailedDocuments: [] }],
  ReleaseHosts: [
    { Successful: ["h-1"], Unsuccessful: [{}] },
    { Successful: ["h-1"], Unsuccessful: [] },
  ],
  TagResources: [{ FailedResourcesMap: { arn: {} } }, { FailedResourcesMap: {} }],
};

test("a result of the AWS SDK counts as sent unless it reports that its own call has failed", async (t) => {
  const results = new Map<string, { readonly result: object; readonly outcome: string }>();
  for (const [call, all] of Object.entries(calls)) {
    for (const [at, one] of all.entries())
      results.set(`${call}-${at}`, {
        result: { $metadata: { httpStatusCode: 200 }, ...one },
        outcome: at === 0 ? "ambiguous" : "sent",
      });
    results.set(`${call}-of-another-client`, { result: all[0], outcome: "sent" });
  }
  const place = await testOutbox(t);
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      [...results.keys()].map((id) => effect(id)),
    ),
  );
  const there: Destination = { deliver: async ({ id }) => sent(results.get(id)!.result) };
  await startRelay(t, place, { there }, { logger: keepLog().logger });
  assert.deepEqual(
    (await until(place.attempts, (all) => all.length >= results.size)).toSorted(),
    [...results].map(([id, { outcome }]) => `${id}: ${outcome}`).sort(),
  );
  assert.equal(await createAdmin({ store: place.store }).countQuarantine(), Object.keys(calls).length);
});

for (const [service, resultWith] of Object.entries({
  DynamoDB: (failed: number) => ({ UnprocessedItems: { payout: Array.from({ length: failed }, () => put) } }),
  SES: (failed: number) => ({
    BulkEmailEntryResults: [0, 1, 2].map((at) => ({ Status: at < failed ? "FAILED" : "SUCCESS" })),
  }),
}))
  for (const [failed, outcome] of [
    [1, "sent"],
    [2, "ambiguous"],
  ] as const)
    test(`if ${service} refuses ${failed} of 3 entries, and the function repeats one, the other effects are ${outcome}`, async (t) => {
      const place = await testOutbox(t);
      await place.commit((client) =>
        place.outbox.sendAll(
          client,
          ["a", "b", "c"].map((id) => effect(id, { key: "k" })),
        ),
      );
      const result = { $metadata: {}, ...resultWith(failed) };
      const there: Destination = {
        deliverBatch: async (all) => all.map(({ id }) => (id === "c" ? again("Throttled.") : sent(result))),
      };
      await startRelay(t, place, { there }, { logger: keepLog().logger });
      const attempts = await until(place.attempts, (all) => all.length >= 3);
      assert.deepEqual(attempts.toSorted().slice(0, 2), [`a: ${outcome}`, `b: ${outcome}`]);
    });
