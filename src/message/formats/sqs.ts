import { invalidOption } from "../../errors.ts";
import { byFunction, inField, type IdentifiedBy } from "./identified-by.ts";
import { parsePointer } from "../json-pointer.ts";
import { readJson } from "../json-document.ts";
import { parseRfc3339 } from "../rfc3339.ts";
import { readBinaryCloudEvent } from "./cloudevents-binary.ts";
import { hasNoIdentity } from "./first-of.ts";
import { isFault, malformed, readAs, refused, type Format, type Why } from "./format.ts";
import { headerTexts, setHeader } from "./header-value.ts";
import { idField } from "./json-field.ts";
import { fieldNames, noId } from "./no-id.ts";
import { producerReader, producerRules, type NamedProducer } from "./producer.ts";
import { withFormerIdentity } from "../former-identity.ts";
import { mapReceived } from "./undecoded.ts";
import { snsHeaders, snsNotification } from "./sns-envelope.ts";
import { sqsGroup } from "./sqs-fields.ts";
import { withParts, type PartOptions } from "./parts.ts";
import { propertyText } from "../property.ts";
import { anyOf, anything, checkOptions } from "../../util/options/option-rules.ts";

export interface SqsOptions extends NamedProducer, PartOptions {
  /**
   * The JSON pointer to the event's id in the message, such as `/eventId`. Only this id protects you if the producer sends an
   * event twice. Give either this or `idFrom`.
   */
  readonly idPath?: string | undefined;
  /**
   * `"broker"`: use the id of a CloudEvent in binary mode, else the SNS MessageId, else the SQS MessageId. A MessageId changes if the
   * producer sends the event again, and the event is then applied twice.
   */
  readonly idFrom?: "broker" | undefined;
}

const whyOf = (identity: string): Why => ({
  identity,
  payload: "the message itself; of an SNS notification its Message, unescaped",
  key: "the FIFO group, if there is one",
  time: "the SNS Timestamp, if there is one",
});
const fromSns = whyOf(
  "the SNS MessageId: the same when SNS delivers again, but not when the producer publishes again",
);
const fromQueue = whyOf(
  "the SQS MessageId, transport-only: it protects only against redelivery by this queue, not if the message is sent again",
);

const byBroker = ({ producer }: SqsOptions): IdentifiedBy => ({
  id: "(the id of a CloudEvent, of SNS or of SQS)",
  producer: `${typeof producer === "string" ? producer : byFunction} (unless a CloudEvent has a source)`,
});

/** Messages from an SQS queue, sent directly or through SNS. Throws `invalid-option` without `idPath` or `idFrom`. */
export function sqs(options: SqsOptions): Format {
  checkOptions("sqs: ", options ?? {}, { ...producerRules, idPath: anything, idFrom: anyOf("broker") });
  if ((options?.idPath === undefined) === (options?.idFrom === undefined))
    throw invalidOption(
      'formats.sqs needs either idPath or idFrom. If the route has applied messages without idPath, add idFrom: "broker", which keeps their ids. ' +
        'Otherwise add the field with the id, such as idPath: "/eventId", because the MessageId changes when an event is sent again.',
    );
  const producerOf = producerReader(options);
  const { idPath } = options;
  const tokens = idPath === undefined ? undefined : parsePointer(idPath, "idPath");
  const fromPath = whyOf(`the field ${idPath} of the message, which the producer chose`);
  return withParts(options, {
    name: "sqs",
    identifiedBy: idPath === undefined ? byBroker(options) : { id: inField(idPath) },
    lacksProducer: options.producer === undefined,
    read(given) {
      const document = readJson(given.body);
      const sns = typeof document === "string" ? undefined : snsNotification(document);
      const delivery = sns === undefined ? given : { ...given, headers: snsHeaders(given, sns) };
      const payload = sns?.message ?? delivery.body;
      if (tokens === undefined && sns === undefined) {
        // The id of a CloudEvent comes from its producer, so every copy has it.
        const event = readBinaryCloudEvent(delivery);
        if (event !== undefined && !event.every(hasNoIdentity)) return event;
      }
      const producer = producerOf(sns?.topicArn ?? delivery.channel);
      const time = sns?.timestamp === undefined ? undefined : parseRfc3339(sns.timestamp);
      const shared = { producer, payload, time, key: sqsGroup(delivery) };
      if (tokens === undefined) {
        if (sns !== undefined) {
          const event = readBinaryCloudEvent({ ...delivery, body: payload });
          if (event === undefined || event.every(hasNoIdentity))
            return readAs(delivery, fromSns, { ...shared, id: sns.messageId });
          return mapReceived(event, (one) =>
            withFormerIdentity(one, { producer: producer ?? sns.topicArn, id: sns.messageId }),
          );
        }
        const headers = headerTexts(delivery.headers);
        setHeader(headers, "inbox-id-rule", "transport-only");
        const id = propertyText(delivery.properties, "MessageId");
        if (!id) {
          const there = fieldNames(delivery.properties);
          return refused(delivery, noId("the MessageId of the SQS message", id, there), { producer });
        }
        return readAs(delivery, fromQueue, { ...shared, id, headers });
      }
      const inner = sns === undefined ? document : readJson(sns.message);
      if (typeof inner === "string") {
        return malformed(delivery, `The message has no ${idPath}: ${inner}.`, { producer });
      }
      const id = idField(inner, tokens, idPath!);
      if (isFault(id)) return refused(delivery, id, { producer });
      return readAs(delivery, fromPath, { ...shared, id });
    },
  });
}
