import { causes, invalidOption } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { again, refused, sent, type Answer } from "../../relay/answer.ts";
import { brokerEvent, encodedAttribute, percentEncoded, type PlainOption } from "../../relay/cloud-event.ts";
import type { DeliveryOptions, Destination } from "../../relay/destination.ts";
import type { Effect } from "../../relay/effect.ts";
import { overLimit, sendFitting } from "../../relay/fit-trace.ts";
import { digestId } from "../../message/wire-id.ts";
import type { NatsClosable, NatsHeaders, NatsPublishClient, NatsPublished } from "./jetstream.ts";
import { aNatsName } from "./nats-options.ts";
import { ownConnection } from "./own-connection.ts";
import { tuned } from "../../util/tuning.ts";
import { destinationRules, repeatableAnyTime } from "../../relay/destination-rules.ts";
import { sendsKeyAs } from "../../message/key-forms.ts";
import { aFlag, anything, checkOptions, mustBe, required } from "../../util/options/option-rules.ts";

export interface NatsDestinationOptions<Headers extends NatsHeaders = NatsHeaders>
  extends PlainOption, DeliveryOptions {
  /** `jetstream(connection)` of `@nats-io/jetstream`. You close the connection yourself. */
  readonly jetstream: NatsPublishClient<NoInfer<Headers>>;
  /** The function `headers` of the package that you connect with, such as `@nats-io/transport-node`. */
  readonly headers: () => Headers;
  /** The subject to publish to. A stream must store it. */
  readonly subject: string | ((effect: Effect) => string);
  /**
   * The stream that must store the messages. Set it if another stream, such as an archive, may take the subject by mistake.
   * Default: any.
   */
  readonly stream?: string | undefined;
}

/** The options of a `natsDestination` that connects by itself. A NATS that is down then stops neither the start nor a scheduled call. */
export interface NatsConnectingOptions<Headers extends NatsHeaders = NatsHeaders> extends Omit<
  NatsDestinationOptions<Headers>,
  "jetstream"
> {
  /** Connects: `() => connect({ servers })`. The relay calls it when it has an effect and no connection, and closes the connection when it ends. */
  readonly client: () => Promise<NatsClosable>;
  /** The function `jetstream` of `@nats-io/jetstream`. */
  readonly jetstream: (connection: never) => NatsPublishClient<NoInfer<Headers>>;
}

/**
 * Publishes effects to a JetStream stream as CloudEvents. An effect is sent when a stream has stored it, now or by an
 * earlier attempt. Its digest becomes the `Nats-Msg-Id`. Default `concurrency`: 256. Throws `invalid-option`.
 *
 * @remarks
 * A stream drops a message whose `Nats-Msg-Id` it has seen, even from another sender. Two senders might choose the same
 * id, so the header has the digest. With `plain`, that header is still sent, and so is `Nats-Expected-Stream` if you set
 * `stream`.
 *
 * If your function for `subject` returns a subject that no stream takes, the effect is tried again later. A stream with
 * interest retention drops events that no consumer wants. An effect that is too large goes to quarantine.
 */
export function natsDestination<Headers extends NatsHeaders>(
  options: NatsDestinationOptions<Headers> | NatsConnectingOptions<Headers>,
): Destination {
  checkOptions("natsDestination: ", options, {
    ...destinationRules,
    client: anything,
    jetstream: anything,
    headers: required(
      mustBe("the function headers of @nats-io/transport-node", (value) => typeof value === "function"),
    ),
    subject: anything,
    stream: aNatsName,
    plain: aFlag,
  });
  const { answerTimeoutMs } = tuned(options, { answerTimeoutMs: 10_000 });
  const { client } = options as Partial<NatsConnectingOptions<Headers>>;
  const { jetstream: given, headers, subject, stream, plain = false } = options;
  const own =
    typeof client === "function" && typeof given === "function"
      ? ownConnection(client, answerTimeoutMs)
      : undefined;
  if (own === undefined && typeof (given as NatsPublishClient<Headers>)?.publish !== "function") {
    throw invalidOption(
      "jetstream must be jetstream(connection) of @nats-io/jetstream. To give the function jetstream itself, set client: () => connect(...).",
    );
  }
  if (typeof subject !== "function") checkSubject(subject);

  return {
    concurrency: 256,
    ...repeatableAnyTime(options),
    ...sendsKeyAs(() => "nats"),
    ...(own && { close: () => own.close() }),
    async deliver(effect) {
      let target: string;
      try {
        target = typeof subject === "function" ? subject(effect) : subject;
        checkSubject(target);
      } catch (error) {
        return refused(error);
      }
      let jetstream: NatsPublishClient<Headers>;
      try {
        jetstream =
          own && typeof given === "function"
            ? given((await own.open()) as never)
            : (given as typeof jetstream);
      } catch (error) {
        return again(error, { fault: "destination" });
      }
      return sendFitting(effect, async (fitted) => {
        try {
          const published = await jetstream.publish(target, effect.payload ?? undefined, {
            headers: addHeaders(headers(), fitted, plain),
            // Not the effect's own id: the server compares ids in the whole stream, and drops the second message unseen.
            msgID: digestId(effect),
            timeout: answerTimeoutMs,
            ...(stream === undefined ? {} : { expect: { streamName: stream } }),
          });
          return await answerOf(published, jetstream);
        } catch (error) {
          return answerOfError(error, typeof subject === "function");
        }
      });
    },
  };
}

async function answerOf({ stream, seq, duplicate }: NatsPublished, jetstream: StreamAsker): Promise<Answer> {
  // Any subscriber can answer a request, so the answer may come from something else than a stream.
  const isFromStream = typeof stream === "string" && stream !== "" && typeof seq === "number";
  if (!isFromStream) return again(new Error("The answer did not come from a stream."), { ambiguous: true });
  if (seq > 0) return sent(duplicate === true ? { stream, duplicate } : { stream, seq });
  if (duplicate === true && (await wasUnwanted(jetstream, stream).catch(() => false)))
    return sent({ stream, duplicate });
  // A replicated stream notes an id before it stores the message, and may keep the id if it then refuses the message.
  const text =
    "The stream knows the id, but has not stored the message. It forgets the id after its duplicate window.";
  return again(new Error(text), { fault: "destination", ambiguous: true });
}

type StreamAsker = Pick<NatsPublishClient<NatsHeaders>, "jetstreamManager">;

/**
 * Whether an id with sequence 0 belongs to a message that the stream accepted and no consumer wanted. NATS 2.9 notes such an id in this
 * way. A replicated stream may have refused the message instead, which matters only if it has consumers.
 */
async function wasUnwanted(jetstream: StreamAsker, stream: string): Promise<boolean> {
  const info = await (await jetstream.jetstreamManager?.(false))?.streams.info(stream);
  if (info?.config.retention !== "interest") return false;
  return info.config.num_replicas === 1 || info.state?.consumer_count === 0;
}

const headerName = /^[\x21-\x39\x3b-\x7e]+$/;
const headerValue = /^[^\s\p{Cc}](?:[^\p{Cc}]*[^\s\p{Cc}])?$/u;

function addHeaders<Headers extends NatsHeaders>(headers: Headers, effect: Effect, plain: boolean): Headers {
  const event = brokerEvent(effect, { plain });
  for (const [name, value] of event.headers) {
    // Headers of the server itself: they can make it store a message elsewhere, later, or not at all.
    if (!headerName.test(name) || /^nats-/i.test(name)) continue;
    headers.set(name, headerValue.test(value) ? value : percentEncoded(value));
  }
  for (const [name, value] of event.attributes) headers.set(`ce-${name}`, encodedAttribute(name, value));
  if (event.contentType !== undefined) headers.set("content-type", percentEncoded(event.contentType));
  return headers;
}

const noStream = "No stream takes the subject, its stream has no leader, or JetStream is turned off.";
// Codes of JetStream: the message, or its headers, are too large.
const tooLarge = new Set<unknown>([10_054, 10_097]);

/** `effectChooses`: the effect determined the subject, so it is at fault if the server refuses that. */
function answerOfError(error: unknown, effectChooses: boolean): Answer {
  const chosen = { fault: effectChooses ? "effect" : "destination" } as const;
  for (const cause of causes(error)) {
    if (!(cause instanceof Error)) continue;
    const { code, status } = cause as { code?: unknown; status?: unknown };
    if (/max_payload/.test(cause.message)) return overLimit(error);
    switch (cause.name) {
      case "JetStreamApiError":
      case "StreamNotFoundError":
        if (tooLarge.has(code)) return overLimit(error);
        // With a status of 500 or more, the server has a problem itself, such as no space or no leader.
        return again(error, typeof status === "number" && status < 500 ? chosen : { fault: "destination" });
      case "PermissionViolationError":
        return effectChooses ? refused(error) : again(error, { fault: "destination" });
      // The client says "jetstream is not enabled" whenever nobody answers.
      case "NoResponders":
      case "JetStreamNotEnabled":
        return again(new Error(noStream), chosen);
      case "ClosedConnectionError":
      case "DrainingConnectionError":
        return again(error, { fault: "destination" });
      case "InvalidArgumentError":
      case "InvalidSubjectError":
        return refused(error);
    }
  }
  // A timeout, or a lost connection. The client may even send the message later.
  return again(error, { fault: "destination", ambiguous: true });
}

function checkSubject(subject: unknown): void {
  const isSubject =
    typeof subject === "string" &&
    Buffer.byteLength(subject) <= 1_000 &&
    /^[^\s\p{Cc}.*>]+(?:\.[^\s\p{Cc}.*>]+)*$/u.test(subject);
  if (isSubject) return;
  const rule = "subject must be a subject without spaces, empty parts and wildcards";
  throw invalidOption(`${rule}; got ${showValue(subject)}.`);
}
