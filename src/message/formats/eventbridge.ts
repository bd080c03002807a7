import { readJson } from "../json-document.ts";
import { inField } from "./identified-by.ts";
import { checkOptions } from "../../util/options/option-rules.ts";
import { isFault, malformed, refused, type Format, type Why } from "./format.ts";
import { joinName } from "./join-name.ts";
import { eventId } from "./json-field.ts";
import { fieldNames, noId } from "./no-id.ts";
import { sqsGroup } from "./sqs-fields.ts";
import { readTimed } from "./timed.ts";
import { partRules, withParts, type PartOptions } from "./parts.ts";

const why: Why = {
  identity:
    "the event's id with its account and source: the same for every target and retry, but not if the producer puts the event twice",
  payload: "the event's detail, as it stands in the event",
  key: "the FIFO group, if there is one",
  time: "the time field",
};

/**
 * Events from Amazon EventBridge, through a queue or HTTP.
 *
 * The producer is the AWS account with the event's `source`. The key is the SQS FIFO group, if any.
 */
export function eventbridge(options: PartOptions = {}): Format {
  checkOptions("eventbridge: ", options, partRules);
  return withParts(options, {
    name: "eventbridge",
    identifiedBy: { id: inField("/id"), producer: "(the account and source of EventBridge)" },
    read(delivery) {
      const event = readJson(delivery.body);
      if (typeof event === "string") return malformed(delivery, `The event cannot be read: ${event}.`);
      const source = event.text(["source"]);
      const type = event.text(["detail-type"]);
      const account = event.text(["account"]);
      if (!source || type === undefined || !account) {
        const place = "one of the fields source, account and detail-type of an EventBridge event";
        return refused(delivery, noId(place, undefined, fieldNames(event.value)));
      }
      const id = eventId(event);
      if (isFault(id)) return refused(delivery, id);
      const detail = event.raw(["detail"]);
      const time = event.text(["time"]);
      return readTimed(delivery, why, {
        producer: joinName([account, source]),
        id,
        payload: detail === undefined || detail === "null" ? null : detail,
        key: sqsGroup(delivery),
        type,
        time,
      });
    },
  });
}
