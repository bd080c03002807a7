import { addNotes } from "../../message/create-message.ts";
import { formerTopics, isDeadLetterName } from "../../message/former-topic.ts";
import { ignoresType, wasIgnored } from "../handlers/ignoring.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { warnOfSpelling } from "./warn-of-spelling.ts";
import { showValue } from "../../message/show-value.ts";

/**
 * Counts an applied message as ignored too, if no handler took it. It stays among the applied messages, because earlier releases
 * write and read the same rows.
 */
export function reportIfIgnored(context: LaneContext, item: Item): void {
  if (!wasIgnored(context, item)) return;
  const { route } = context.settings;
  context.tally.add(item.message.producer, "ignored");
  if (route !== undefined) context.tally.addToRoute(route.storesAs, "ignored");
  warnOfSpelling(context, item);
  warnOfSourceAsType(context, item);
  warnOfDeadLetter(context, item);
  // The caller may give the same message to another route, whose handler takes it.
  addNotes(item.message, { notAmong: undefined });
}

/** A message that was moved to a queue or to a dead-letter topic has lost its topic, and with it a type that came from there. */
function warnOfSourceAsType({ settings, name }: LaneContext, { message: { type, origin } }: Item): void {
  if (type === undefined || type !== origin?.source) return;
  (settings.route?.log ?? settings.log).warnOnce(
    `Consumer ${showValue(name.consumer)} ignores the type ${showValue(type, 256)}, which is the name of the queue or topic that it reads. ` +
      'If these messages were moved or dead-lettered there, they have lost their type. To keep them, give byType others: "quarantine".',
  );
}

/** `byType` keeps a dead letter if both its headers and its place say so. This is for a message with only one sign, or that a route's `ignore` drops. */
function warnOfDeadLetter({ settings: { route, log }, name }: LaneContext, { message, handler }: Item): void {
  const { type, origin } = message;
  if (type === undefined || type !== origin?.topic || type === origin.source) return;
  const former = formerTopics(message);
  const isInDoubt =
    former.length > 0
      ? former.some((topic) => !ignoresType(route?.handler ?? handler, topic))
      : isDeadLetterName(type);
  if (!isInDoubt) return;
  (route?.log ?? log).warnOnce(
    `Consumer ${showValue(name.consumer)} ignores the type ${showValue(type, 256)}, which seems to be a topic or routing key of dead letters. ` +
      "If so, they have lost their type. To keep them, give that type a handler.",
  );
}
