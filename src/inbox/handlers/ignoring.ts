import { codeOf, ignore, InboxError } from "../../errors.ts";
import { addNotes, notesOf } from "../../message/create-message.ts";
import { errorToStore } from "../../message/error-text.ts";
import { formerTopics, isDeadLetterName } from "../../message/former-topic.ts";
import type { Message } from "../../message/message.ts";
import { showValue } from "../../util/show-value.ts";
import { onlyReads } from "../../orm/only-reads.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { handledTypes, plainType } from "./handled-types.ts";

// Registered symbols, because the command line and a handler's module may each load their own copy of the package.
export const ignoresTypeOf: unique symbol = Symbol.for("transactional-inbox.ignores-type") as never;
const notTaken: unique symbol = Symbol.for("transactional-inbox.not-taken") as never;

/** Whether a handler is a `byType` that ignores this type. */
export const ignoresType = (handler: unknown, type: string | undefined): boolean =>
  !!type &&
  (handler as { [ignoresTypeOf]?: (type: string) => boolean } | undefined)?.[ignoresTypeOf]?.(type) === true;

/**
 * Returns the type that a dead letter has lost, if a `byType` ignores its new type and would have taken the old one. Headers alone prove
 * nothing, because a service may copy them to its own events.
 */
export function lostType(handler: unknown, message: Message): string | undefined {
  const { type, origin } = message;
  if (!ignoresType(handler, type) || !(isDeadLetterName(type) || isDeadLetterName(origin?.source)))
    return undefined;
  return formerTopics(message).find((topic) => !ignoresType(handler, topic));
}

/** Whether a handler is a `byType` that ignores this message. */
export const ignoresMessage = (handler: unknown, message: Message): boolean =>
  ignoresType(handler, message.type) && lostType(handler, message) === undefined;

/** What `byType` returns for a type that it ignores. To any wrapper it is a list of statements, which run only if the wrapper has done work. */
export const notTakenResult = (...statements: readonly object[]): object[] =>
  Object.defineProperty([...statements], notTaken, { value: statements.length });

export const isNotTaken = (result: unknown): boolean =>
  Array.isArray(result) && notTaken in result && result.length === result[notTaken];

/** Whether a statement only reads, or sets something for its transaction, as `around` does for row-level security. */
export const leavesNoTrace = (text: string): boolean =>
  /^\s*set\s[^;]*;?\s*$/i.test(text) ||
  onlyReads(text.replace(/\b(?:set_config|current_setting)\b/gi, "coalesce"));

/** See `FormatNotes.isWrapped`. */
function noteWrapper(handler: unknown, message: Message): void {
  if (/^["{]/.test(message.type ?? "") && !(ignoresTypeOf in (handler as object)))
    addNotes(message, { isWrapped: true });
}

/** Decides, once, whether no handler takes a message. Returns an error if the route's `ignore` has not answered yes or no, or for an event of the wrong mode. */
export function ignoring({ settings: { route, around } }: LaneContext, item: Item): boolean | InboxError {
  if (item.ignoring !== undefined) return item.ignoring;
  noteWrapper(route.handler, item.message);
  const answer = route.ignore !== undefined && ask(route.ignore, item.message);
  // `around` may write for every message, so it must run first. A record that is identified by its offset has no id to use up, so only a
  // history tells that it was ignored.
  const isKnownEarly = around === undefined && (item.position === undefined || route.historyMs !== undefined);
  const [handler, { message }] = [route.handler, item];
  item.hasHandler = takesTypeOf(handler, message);
  // The mode of an ignored type does not matter, and an entry in quarantine would hold the id against another route's copy.
  const asksType = answer === false ? isKnownEarly : answer !== true && answer.code === "wrong-mode";
  return (item.ignoring =
    (asksType && ignoresMessage(handler, message) && !wasForHandler(message)) || answer);
}

/** Whether a handler is a `byType` with a handler of its own for the type of a message. */
export function takesTypeOf(handler: unknown, { type }: Message): boolean {
  const types = handledTypes(handler);
  if (type === undefined || types === undefined) return false;
  return (types.has(type) || types.has(plainType(type))) && !ignoresType(handler, type);
}

/** Whether a message comes from the waiting queue, and the release that stored it had a handler for its type. */
const wasForHandler = (message: Message): boolean => notesOf(message)?.taken?.isForHandler === true;

/** Whether a handler has taken a message, or the release that stored it had one. */
export function hasMetHandler(message: Message): boolean {
  const notes = notesOf(message);
  return wasForHandler(message) || (notes?.hasHandler === true && notes.notAmong === undefined);
}

/** Call it when a handler has ended. Returns an error if it has ignored a type that another release has stored for a handler. */
export function missingHandler(context: LaneContext, item: Item): InboxError | undefined {
  if (!wasForHandler(item.message) || !wasIgnored(context, item)) return undefined;
  return new InboxError(
    "handler-missing",
    `No handler takes the type ${showValue(item.message.type)}, but the release that stored this message had one. ` +
      "It waits for such a release. To drop it, name its type in the route's ignore.",
  );
}

/**
 * Whether only `around` would run for a message, while another route may be waiting for a copy of it. Such a message must not be stored: it
 * would hold the id, and the other route's copy would count as stored too.
 */
export const mustNotWait = ({ settings: { route } }: LaneContext, item: Item): boolean =>
  route.hasNeighbours &&
  item.position === undefined &&
  ignoresMessage(route.handler, item.message) &&
  !wasForHandler(item.message);

/** Whether to ignore a message in place of storing it. */
export function ignoringUnstored(context: LaneContext, item: Item): boolean {
  if (ignoring(context, item) === false && mustNotWait(context, item)) item.ignoring = true;
  return item.ignoring === true;
}

/** Whether no handler took a settled message. With offsets, or in a wrapper that writes, it has gone the way of an applied message. */
export function wasIgnored({ settings: { route } }: LaneContext, item: Item): boolean {
  if (item.ignoring === true) return true;
  const notes = notesOf(item.message);
  if (notes?.notAmong === undefined) return false;
  // A nested `byType` is a handler to the outer one.
  return notes.hasHandler !== true || ignoresType(route.handler, item.message.type);
}

function ask(ignores: (message: Message) => unknown, message: Message): boolean | InboxError {
  try {
    const answer = ignores(message);
    if (typeof answer === "boolean") return answer;
    if (codeOf(answer) === "wrong-mode") return answer as InboxError;
    if (answer instanceof Promise) answer.catch(ignore);
    return new InboxError(
      "invalid-handler",
      "The route's ignore must return true or false, and cannot be asynchronous.",
    );
  } catch (error) {
    return new InboxError("handler-failed", `The route's ignore threw an error: ${errorToStore(error)}`, {
      cause: error,
    });
  }
}
