import { percentDecoded } from "../../util/percent-decoded.ts";
import { withFormerIdentity } from "../former-identity.ts";
import { readJson } from "../json-document.ts";
import { maxIdBytes, maxMessagesPerDelivery } from "../limits.ts";
import { checkOptions } from "../../util/options/option-rules.ts";
import { ignored, malformed, partsOf, refused, tooManyMessages } from "./format.ts";
import type { Format, RawDelivery, ReadItem, Why } from "./format.ts";
import { joinName, joinNameWithin } from "./join-name.ts";
import { fieldNames, noId } from "./no-id.ts";
import { snsNotification } from "./sns-envelope.ts";
import { noted } from "./notes.ts";
import { readTimed } from "./timed.ts";
import { partRules, withParts, type PartOptions } from "./parts.ts";

const why: Why = {
  identity: "the event's name, sequencer, version and object key, in the bucket's name: the record has no id",
  payload: "the record, as it stands in the notification",
  key: "the bucket and the decoded object key",
  time: "eventTime",
};

/**
 * S3 event notifications, directly in a queue or through SNS. Each record is a message. Object keys are decoded. The test
 * event of a new configuration is ignored.
 *
 * The producer is the bucket, and the key is the bucket with the object.
 */
export function s3(options: PartOptions = {}): Format {
  checkOptions("s3: ", options, partRules);
  const format: Format = {
    name: "s3",
    identifiedBy: { id: "(the change of an S3 object)", producer: "(the bucket)" },
    findsKey: true,
    // It is part of the id, and may be padded in another way.
    fingerprint: { by: "json", except: ["/s3/object/sequencer"] },
    read(delivery, maxMessages = maxMessagesPerDelivery) {
      const outer = readJson(delivery.body);
      if (typeof outer === "string") return unreadable(delivery, outer);
      const sns = snsNotification(outer);
      const document = sns === undefined ? outer : readJson(sns.message);
      if (typeof document === "string") return unreadable(delivery, document);
      if (document.text(["Event"]) === "s3:TestEvent")
        return ignored("the test event that S3 sends for a new configuration");
      const records = document.items(["Records"], maxMessages + 1);
      if (records === undefined) {
        const place = "the list Records of an S3 notification";
        return refused(delivery, noId(place, undefined, fieldNames(document.value)));
      }
      if (records.length === 0) return ignored("an S3 notification without records");
      if (records.length > maxMessages) return tooManyMessages(delivery, maxMessages);
      const own = partsOf(delivery);
      return records.flatMap((record) => readRecord(own, record));
    },
  };
  return withParts(options, format, { makesOwnHeaders: true });
}

const unreadable = (delivery: RawDelivery, reason: string): readonly ReadItem[] =>
  malformed(delivery, `The S3 notification cannot be read: ${reason}.`);

function readRecord(delivery: RawDelivery, text: string): readonly ReadItem[] {
  const record = readJson(text);
  if (typeof record === "string") return unreadable(delivery, record);
  const bucket = record.text(["s3", "bucket", "arn"]) ?? record.text(["s3", "bucket", "name"]);
  const encodedKey = record.text(["s3", "object", "key"]);
  const eventName = record.text(["eventName"]);
  const written = record.text(["s3", "object", "sequencer"]);
  // Sequencers are equal except for zeros at the end. Events without a sequencer have a request id.
  const order =
    written === undefined ? record.text(["responseElements", "x-amz-request-id"]) : withoutZeros(written);
  if (!bucket || !encodedKey || !eventName || !order) {
    const place = "the bucket, object key, eventName or sequencer of an S3 record";
    return refused(delivery, noId(place, undefined, fieldNames(record.value)), { producer: bucket });
  }
  const objectKey = decodeKey(encodedKey);
  const version = record.text(["s3", "object", "versionId"]) ?? "";
  const time = record.text(["eventTime"]);
  const idWith = (sequencer: string): string =>
    joinNameWithin([eventName, sequencer, version, objectKey], maxIdBytes);
  const items = readTimed(delivery, why, {
    producer: bucket,
    id: idWith(order),
    payload: text,
    key: joinName([bucket, objectKey]),
    type: eventName,
    time,
  });
  // Commit 1416288 kept the zeros in the id.
  if (items[0]?.kind === "message" && written?.endsWith("0"))
    withFormerIdentity(items[0].received, { id: idWith(written) });
  // Release 0.1.0 also removed the zeros from the payload.
  return noted(items, { otherPayloads: () => [text.replace(`"${written}"`, () => `"${order}"`)] });
}

/** Decodes the object key. Some S3-compatible storages do not encode it. */
const decodeKey = (key: string): string => percentDecoded(key.replaceAll("+", " ")) ?? key;

// A regular expression for trailing zeros would take quadratic time.
function withoutZeros(sequencer: string): string {
  let end = sequencer.length;
  while (end > 1 && sequencer[end - 1] === "0") end--;
  return sequencer.slice(0, end);
}
