import { property, propertyText } from "../../message/property.ts";
import { parseJson } from "../../util/parse-json.ts";
import type { SqsApi } from "./sqs-api.ts";

/** The attributes of a queue that say how long SQS keeps its messages. `undefined`: SQS did not say. */
export interface QueueAttributes {
  readonly retentionMs: number | undefined;
  readonly visibilityTimeoutMs: number | undefined;
  readonly redrive: RedrivePolicy | undefined;
}

export interface RedrivePolicy {
  /** The name of the dead-letter queue. */
  readonly target: string | undefined;
  /** After so many deliveries, SQS moves a message to the dead-letter queue. */
  readonly maxReceiveCount: number | undefined;
}

/** Asks for the attributes. Needs the right `sqs:GetQueueAttributes`. */
export async function readQueueAttributes(api: SqsApi): Promise<QueueAttributes> {
  const names = ["MessageRetentionPeriod", "VisibilityTimeout", "RedrivePolicy"];
  const { MessageRetentionPeriod, VisibilityTimeout, RedrivePolicy } = await api.attributes(names);
  return {
    retentionMs: millisecondsIn(MessageRetentionPeriod),
    visibilityTimeoutMs: millisecondsIn(VisibilityTimeout),
    redrive: RedrivePolicy ? parseRedrivePolicy(RedrivePolicy) : undefined,
  };
}

const millisecondsIn = (seconds: string | undefined): number | undefined =>
  seconds !== undefined && /^\d+$/.test(seconds) ? Number(seconds) * 1_000 : undefined;

function parseRedrivePolicy(text: string): RedrivePolicy {
  const policy = parseJson(text);
  const arn = propertyText(policy, "deadLetterTargetArn");
  // SQS writes the number as a text if it was given as one.
  const count = Number(property(policy, "maxReceiveCount"));
  return {
    target: arn === undefined ? undefined : /:([A-Za-z0-9_-]{1,80}(?:\.fifo)?)$/.exec(arn)?.[1],
    maxReceiveCount: Number.isFinite(count) ? count : undefined,
  };
}
