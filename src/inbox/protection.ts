import { invalidOption } from "../errors.ts";
import { aFlag, checkOptions, mustBe, required, type Rule } from "../util/options/option-rules.ts";
import type { Message } from "../message/message.ts";
import { refuseOption } from "../util/options/refuse-option.ts";

/** How a consumer tells new messages from old ones. Made by `ids`, `versions`, `offsets` or `idempotent`. */
export type Protection = IdsProtection | VersionsProtection | OffsetsProtection | IdempotentProtection;

/** The result of `ids()`. */
export interface IdsProtection {
  /** Which protection this is. */
  readonly kind: "ids";
}

/** The result of `idempotent()`. */
export interface IdempotentProtection {
  /** Which protection this is. */
  readonly kind: "idempotent";
}

/** The result of `versions()`. */
export interface VersionsProtection extends VersionsOptions {
  /** Which protection this is. */
  readonly kind: "versions";
}

/** The result of `offsets()`. */
export interface OffsetsProtection {
  /** Which protection this is. */
  readonly kind: "offsets";
  /** The ids of topics, by name. */
  readonly topicIds: Readonly<Record<string, string>>;
  /** The changed logs whose records are confirmed to be new. */
  readonly accept: readonly string[];
}

export interface VersionsOptions {
  /**
   * Returns what the message is about: the id of a product or an order, as text or a whole number up to 2^53. It is read before
   * the payload's schema.
   */
  readonly entity: (message: Message) => string | number | bigint | null | undefined;
  /**
   * Returns the version, which grows with each change of the entity: a whole number, or its digits as text. Whole milliseconds
   * are fine if an entity never changes twice in one.
   */
  readonly version: (message: Message) => number | bigint | string | null | undefined;
  /**
   * Whether to report versions that are left out. The message is applied all the same. Default `false`.
   *
   * If version 9 follows version 7, the inbox logs the gap, and emits the event `version-gap`.
   */
  readonly expectNext?: boolean | undefined;
}

export interface OffsetsOptions {
  /** The ids of topics, by name. Required for `kafkajs`, which cannot ask for them. */
  readonly topicIds?: Readonly<Record<string, string>> | undefined;
  /**
   * Confirms that the records of a changed log are new. The error `log-changed` says what to write here. It takes effect
   * once, so you can leave it there.
   */
  readonly accept?: string | readonly string[] | undefined;
}

/**
 * Remembers the id of each message, and applies it once. For any handler. It costs a row a message. It cannot see that a
 * producer sent the same thing under two ids.
 */
export const ids = (): IdsProtection => ({ kind: "ids" });

/**
 * Remembers the newest version of each entity, and applies a message only if its version is newer. For messages that carry
 * the whole state of something. It costs a row an entity. Older versions are `superseded`, so a change that only they
 * contain is lost. It cannot see that two different messages have the same version: the second one is a `duplicate`.
 * Throws `invalid-option`.
 *
 * @remarks
 * If a message has no key, its entity is the key. If a message fails, later messages do not wait for its retry. An ignored
 * message does not move its entity's version, so `expectNext` reports a gap for it.
 */
export function versions(options: VersionsOptions): VersionsProtection {
  checkOptions("versions: ", options, {
    entity: required(mustBe("a function that returns what a message is about", isFunction)),
    version: required(mustBe("a function that returns a message's version", isFunction)),
    expectNext: aFlag,
  });
  const { entity, version, expectNext = false } = options;
  return { kind: "versions", entity, version, expectNext };
}

const isFunction = (value: unknown): boolean => typeof value === "function";

/**
 * Remembers how far each partition of a log is applied, for records without ids. It costs a row a partition. It only protects
 * from reading the same log again: if a producer sends a message twice, it is handled twice. Throws `invalid-option`.
 */
export function offsets(options: OffsetsOptions = {}): OffsetsProtection {
  checkOptions("offsets: ", options, {
    topicIds: someTopicIds,
    accept: mustBe("a text or a list of texts", (texts) =>
      [texts].flat().every((one) => typeof one === "string" && one !== ""),
    ),
  });
  const { topicIds = {}, accept = [] } = options;
  return { kind: "offsets", topicIds, accept: [accept].flat() };
}

const someTopicIds: Rule = (ids, field) => {
  if (typeof ids !== "object" || ids === null)
    refuseOption(`${field} must be an object of topic ids by topic`, ids);
  for (const [topic, id] of Object.entries(ids as Record<string, unknown>))
    if (typeof id !== "string" || !/^[A-Za-z0-9+/_=-]{1,100}$/.test(id))
      refuseOption(`${field}.${topic} must be a topic's id`, id);
};

/**
 * Remembers nothing, and runs the handler for each delivery. For handlers whose repetition changes nothing, such as `set
 * status = 'shipped'`. Only messages that fail or wait cost a row. It cannot see that an old message comes again after a
 * newer one, and then undoes it: use `versions` if that matters.
 *
 * @remarks
 * Not every duplicate runs the handler. `accept` stores each id once, and returns `duplicate` after that message is
 * applied. A duplicate that arrives while the same process is handling an earlier delivery shares its outcome.
 * If a webhook must be stored while a handler runs for another event with its id, later webhooks with its key can overtake it, and an older
 * state can win. So give each event its own id.
 */
export const idempotent = (): IdempotentProtection => ({ kind: "idempotent" });

const kinds = ["ids", "versions", "offsets", "idempotent"];

/** The rule of the option `protect`. */
export const aProtection: Rule = mustBe(
  "ids(), versions({ … }), offsets() or idempotent()",
  (protect) => typeof protect === "object" && kinds.includes((protect as Protection | null)?.kind ?? ""),
);

/** Throws `invalid-option` if the messages that a caller passes cannot be protected like this. */
export function checkCaller({ kind }: Protection, caller: string): void {
  if (kind === "offsets")
    throw invalidOption(
      `${caller} needs ids: protect: offsets() only knows records that a source reads from a log. Use a route with protect: ids().`,
    );
  if (kind === "idempotent" && caller === "processInTransaction")
    throw invalidOption(
      "processInTransaction has nothing to claim with protect: idempotent(). Do the work in your transaction.",
    );
}

/** Throws `invalid-option` unless an HTTP receiver can be protected like this. `answersAgain`: a repeated request gets the first response. */
export function checkReceiver(protect: Protection, answersAgain: boolean): void {
  checkCaller(protect, "A webhook");
  if (answersAgain && protect.kind !== "ids")
    throw invalidOption(
      `This webhook must send the first response to a repeated request, and protect: ${protect.kind}() does not recognize one. Use a route with protect: ids().`,
    );
}

/** Throws `invalid-option` unless a source can be protected like this. */
export function checkSource({ kind }: Protection, { name, byOffset = false }: ProtectedSource): void {
  if (byOffset === (kind === "offsets")) return;
  throw invalidOption(
    byOffset
      ? `${name} does not say how to find the id of a message, and protect: ${kind}() needs it. Give the route a format. If its records have no ids, see docs/sources/kafka.md#message-ids.`
      : `protect: offsets() needs a log without ids, and ${name} is not one. Use kafka({ … }) in a route without a format, or protect: ids().`,
  );
}

interface ProtectedSource {
  readonly name: string;
  readonly byOffset?: boolean | undefined;
}
