import type { RawDelivery } from "../../message/formats/format.ts";
import type { Received } from "../../message/message.ts";
import { noteSystem } from "../../observe/messaging-system.ts";
import type { ItemReader } from "../../message/formats/read-items.ts";

/** A message as the SDK receives it. */
export interface RawMessage {
  readonly MessageId?: string | undefined;
  readonly ReceiptHandle?: string | undefined;
  readonly Body?: string | undefined;
  readonly Attributes?: Readonly<Record<string, string | undefined>> | undefined;
  readonly MessageAttributes?: Readonly<Record<string, RawAttribute>> | undefined;
}

export interface RawAttribute {
  readonly StringValue?: string | undefined;
  readonly BinaryValue?: Uint8Array | undefined;
}

/** Whether this is a FIFO queue. SQS requires the suffix. */
export const isFifoName = (queueName: string): boolean => queueName.endsWith(".fifo");

export interface ReadContext {
  readonly queueName: string;
  readonly fifo: boolean;
  readonly tenant?: string | undefined;
  readonly items: ItemReader;
}

/** Where OpenTelemetry's propagator for X-Ray looks for the trace. */
const traceHeader = "x-amzn-trace-id";

/** The message attributes, and the trace that AWS keeps beside them. */
function headersOf({ MessageAttributes, Attributes }: RawMessage): readonly (readonly [string, unknown])[] {
  const headers = Object.entries(MessageAttributes ?? {}).map(
    ([name, value]) => [name, value?.StringValue ?? value?.BinaryValue] as const,
  );
  const trace = Attributes?.["AWSTraceHeader"];
  if (!trace || headers.some(([name]) => name.toLowerCase() === traceHeader)) return headers;
  return [...headers, [traceHeader, trace]];
}

/**
 * Reads the inbox messages in an SQS message: usually one, several if it contains a batch, or none if there is nothing to
 * handle.
 */
export function readRaw(
  raw: RawMessage,
  { queueName, fifo, tenant, items }: ReadContext,
): readonly Received[] {
  // Standard queues can have groups too ("fair queues"), but those have no order.
  const { MessageGroupId, ...attributes } = raw.Attributes ?? {};
  const group = fifo ? MessageGroupId : undefined;
  const delivery: RawDelivery = {
    body: raw.Body ?? null,
    headers: headersOf(raw),
    properties: { MessageId: raw.MessageId, Attributes: fifo ? raw.Attributes : attributes },
    key: group,
    broker: "sqs",
    channel: queueName,
    tenant,
    origin: raw.MessageId === undefined ? undefined : { source: queueName, position: raw.MessageId },
  };
  noteSystem(queueName, "aws_sqs");
  return items.read(delivery);
}

/** Whether SQS delivered it before. That does not mean that a handler has started with it. */
export const wasReceivedBefore = ({ Attributes }: RawMessage): boolean =>
  Number(Attributes?.["ApproximateReceiveCount"] ?? 1) > 1;

/** When SQS received it, in milliseconds since 1970. A redrive from a dead-letter queue gives it a new time. */
export function sentTimestamp({ Attributes }: RawMessage): number | undefined {
  const ms = Number(Attributes?.["SentTimestamp"] ?? Number.NaN);
  return Number.isSafeInteger(ms) && ms > 0 ? ms : undefined;
}
