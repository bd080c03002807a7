import { InboxError } from "../../errors.ts";
import type { BrokerFacts, DeadLetterFacts } from "../broker-facts.ts";
import { readQueueAttributes, type RedrivePolicy } from "./queue-attributes.ts";
import { connectSqs, type SqsClient } from "./sqs-api.ts";

/**
 * Asks SQS how long a queue and its dead-letter queue keep messages. Needs the permission `sqs:GetQueueAttributes` on both.
 * Rejects with `source-failed` if SQS does not say.
 */
export async function askSqs(client: SqsClient, queueUrl: string): Promise<BrokerFacts> {
  const { retentionMs, visibilityTimeoutMs, redrive } = await attributesOf(client, queueUrl);
  return {
    name: `sqs:${nameIn(queueUrl)}`,
    kind: "queue",
    retentionMs,
    redeliverAfterMs: visibilityTimeoutMs,
    deadLetter: redrive && (await deadLetterOf(client, queueUrl, redrive)),
  };
}

async function deadLetterOf(
  client: SqsClient,
  queueUrl: string,
  { target }: RedrivePolicy,
): Promise<DeadLetterFacts> {
  if (target === undefined) {
    const text = `The redrive policy of ${nameIn(queueUrl)} does not name a dead-letter queue.`;
    throw new InboxError("source-failed", text);
  }
  // Both queues belong to the same account and region, so only the last part of the URL differs.
  const { retentionMs } = await attributesOf(client, queueUrl.replace(/[^/]*$/, encodeURIComponent(target)));
  return { name: `sqs:${target}`, retentionMs, startsAnew: target.endsWith(".fifo") };
}

async function attributesOf(client: SqsClient, queueUrl: string) {
  const api = await connectSqs(client, queueUrl);
  let cause: unknown;
  try {
    const { retentionMs, visibilityTimeoutMs, redrive } = await readQueueAttributes(api);
    if (retentionMs !== undefined && visibilityTimeoutMs !== undefined) {
      return { retentionMs, visibilityTimeoutMs, redrive };
    }
  } catch (error) {
    cause = error;
  }
  const text = `SQS does not tell the attributes of ${nameIn(queueUrl)}.`;
  throw new InboxError("source-failed", text, { cause });
}

const nameIn = (queueUrl: string): string => decodeURIComponent(queueUrl.split("/").at(-1) ?? "");
