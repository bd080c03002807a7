import { InboxError } from "../../errors.ts";
import type { Source } from "../../inbox/source.ts";
import { failedAs, failureNamed } from "../../inbox/start-failure.ts";
import { sqsQueueFormat } from "../../message/formats/broker-format.ts";
import { createItemReader } from "../../message/formats/read-items.ts";
import { readQueueAttributes, type QueueAttributes } from "./queue-attributes.ts";
import { errorAdvice, errorName, isDenied } from "./sdk-error.ts";
import { connectSqs, type SqsApi } from "./sqs-api.ts";
import { sqsSettings, type SqsSourceOptions } from "./sqs-options.ts";
import { SqsSession } from "./sqs-session.ts";
import { tuned } from "../../util/tuning.ts";

export interface SqsSource extends Source {
  /** Counts parts of deliveries that are not messages, by reason. */
  ignored(): Readonly<Record<string, number>>;
}

const defaultVisibilityTimeoutMs = 30_000;
// SQS counts deliveries, not attempts: each restart, crash and lost answer is one.
const fewDeliveries = 10;

/**
 * Takes messages from a standard or FIFO queue. Throws `invalid-option`. `start` rejects with `missing-package` without
 * `@aws-sdk/client-sqs`, and with `source-failed` if the queue does not exist or cannot be reached.
 *
 * @remarks
 * An idle process makes 30 requests a minute. Each poll lasts only two seconds, so that the service stops quickly. The
 * source retries after network errors and throttling, but wrong credentials at the start stop the service.
 *
 * If the AWS SDK throws, the inbox logs only the error's name, because the error's text can contain a signed request.
 *
 * A message whose id is only SQS's own `MessageId` gets the header `inbox-id-rule: transport-only`.
 */
export function sqs(options: SqsSourceOptions): SqsSource {
  const { now } = tuned(options, { now: () => performance.now() });
  const settings = sqsSettings(options);
  const name = `sqs:${settings.queueName}`;
  const format = sqsQueueFormat(settings.format);
  const items = createItemReader(format);
  let api: SqsApi | undefined;
  let session: SqsSession | undefined;

  return {
    name,
    format,
    tenant: options.tenant,
    async start(intake) {
      api = await connectSqs(settings.client, settings.queueUrl);
      const attributes = await findAttributes(api, name, intake.warn);
      const { retentionMs } = attributes;
      if (retentionMs !== undefined) intake.kept?.([{ name, retentionMs }]);
      // With a timeout of 0, SQS would deliver each message again at once.
      const visibilityTimeoutMs = attributes.visibilityTimeoutMs || defaultVisibilityTimeoutMs;
      session = new SqsSession({ settings, api, items, intake, visibilityTimeoutMs, now });
      session.start();
    },
    settle: async (settlements) => session?.settle(settlements),
    pause: async () => session?.pause(),
    resume: async () => session?.resume(),
    stop: async () => session?.stop(),
    close: async () => session?.close(),
    extend: async () => session?.extend(),
    async lag() {
      if (api === undefined || session === undefined) return undefined;
      try {
        const { ApproximateNumberOfMessages } = await api.attributes(["ApproximateNumberOfMessages"]);
        const waiting = Number(ApproximateNumberOfMessages);
        return Number.isFinite(waiting) ? waiting + session.count : undefined;
      } catch (error) {
        const text = `${name} does not tell how many messages wait: ${errorName(error)}.`;
        throw new InboxError("source-failed", text);
      }
    },
    ignored: () => items.ignored(),
  };
}

/** Asks for the queue's attributes. They are unknown if this user has no right to ask. */
async function findAttributes(
  api: SqsApi,
  name: string,
  warn: (text: string) => void,
): Promise<Partial<QueueAttributes>> {
  let attributes: QueueAttributes;
  try {
    attributes = await readQueueAttributes(api);
  } catch (error) {
    const reason = errorName(error);
    if (!isDenied(reason)) {
      const text = `${name} cannot be received from: ${errorAdvice(reason)}.`;
      throw failedAs(failureNamed(reason), new InboxError("source-failed", text));
    }
    warn(
      "sqs:GetQueueAttributes is not allowed, so the source does not know the queue's settings. It uses a visibility timeout of " +
        "30 seconds, and health shows no lag",
    );
    return {};
  }
  const deliveries = attributes.redrive?.maxReceiveCount;
  if (deliveries !== undefined && deliveries < fewDeliveries) {
    warn(
      `SQS moves a message to the dead-letter queue after ${deliveries} deliveries, and each restart of a consumer can count as ` +
        `one, so messages may end there without a single attempt. Set maxReceiveCount to ${fewDeliveries} or more; the inbox ` +
        "itself keeps failed messages in quarantine",
    );
  }
  return attributes;
}
