import { oneLine, withoutSecrets } from "../../message/error-text.ts";
import { addNotes } from "../../message/create-message.ts";
import { formerTopics, isDeadLetterName, topicsInHeaders } from "../../message/former-topic.ts";
import type { Message } from "../../message/message.ts";
import { ignoresType, wasIgnored } from "../handlers/ignoring.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { warnOfSpelling } from "./warn-of-spelling.ts";
import { showValue } from "../../util/show-value.ts";

/**
 * Counts an applied message as ignored too, if no handler took it. It stays among the applied messages, because earlier releases
 * write and read the same rows.
 */
export function reportIfIgnored(context: LaneContext, item: Item): void {
  if (!wasIgnored(context, item)) return;
  const { route } = context.settings;
  context.tally.add(item.message.producer, "ignored");
  context.tally.addToRoute(route.storesAs, "ignored");
  warnOfSpelling(context, item);
  warnOfDeadLetter(context, item);
  // The caller may give the same message to another route, whose handler takes it.
  addNotes(item.message, { notAmong: undefined });
}

/** Warns of an ignored message that may have been moved or dead-lettered. It has then lost its topic, and a type that came from there. */
function warnOfDeadLetter({ settings: { route }, name }: LaneContext, { message }: Item): void {
  const doubt = doubtAbout(message, route.handler);
  if (doubt === undefined) return;
  route.log.warnOnce(
    `Consumer ${showValue(name.consumer)} ignores the type ${showValue(message.type, 256)}, ${doubt}`,
  );
}

/** `byType` keeps a dead letter if both its headers and its place say so. For a warning, one sign is enough. */
function doubtAbout(message: Message, handler: unknown): string | undefined {
  const { type, origin } = message;
  if (type === undefined) return undefined;
  if (type === origin?.source)
    return (
      "which is the name of the queue or topic that it reads. " +
      'If these messages were moved or dead-lettered there, they have lost their type. To keep them, give byType others: "quarantine".'
    );
  if (type !== origin?.topic) return undefined;
  const former = formerTopics(message);
  const hasKeptType = topicsInHeaders(message.headers).includes(type);
  const isInDoubt =
    former.length > 0
      ? former.some((topic) => !ignoresType(handler, topic))
      : isDeadLetterName(type) || (isDeadLetterName(origin.source) && !hasKeptType);
  return isInDoubt
    ? "which seems to be a topic or routing key of dead letters. If so, they have lost their type. To keep them, give that type a handler."
    : undefined;
}

/** Logs that a handler has returned `ignored(…)`. */
export function logDeclined({ settings, store, name }: LaneContext, { id }: Item, reason: string): void {
  // The reason may quote a payload that is stored encrypted.
  const why = store.sealer.seals ? "." : `: ${oneLine(withoutSecrets(String(reason)))}`;
  const route = ` [route ${settings.route.name}]`;
  settings.log.info(
    `Consumer ${showValue(name.consumer)} ignored message ${showValue(id, 200)}${why}${route}`,
  );
}
