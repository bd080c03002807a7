import { hash } from "node:crypto";
import { formerIdentityOf } from "../../message/former-identity.ts";
import { createIdentityDigest } from "../../message/identity.ts";
import type { Identity, Message, Received } from "../../message/message.ts";
import {
  findResponse,
  holdRequest,
  isOtherRunning,
  keepResponse,
  keepResponseNow,
  type Answer,
  type RequestLocks,
} from "../../store/ledger/responses.ts";
import { hasWaiting } from "../../store/queue/has-waiting.ts";
import { areOnlyPaths } from "../../store/queue/request-paths.ts";
import { readRoutes } from "../../store/queue/routes.ts";
import { meetCopy } from "../../store/queue/webhook-copies.ts";
import type { BuiltStatement } from "../../store/statement.ts";
import type { Store } from "../../store/store.ts";
import { listSchedules } from "../../store/workers/schedule.ts";
import { placesOf } from "../stored-webhooks/own-place.ts";
import type { LaneContext } from "../lane-context.ts";
import { checkReceiver } from "../protection.ts";
import type { Rivals } from "../routing/rivals.ts";
import { storedName } from "../routing/source-names.ts";
import { isSame } from "../identify.ts";

export type { Answer } from "../../store/ledger/responses.ts";
export { mostPaths } from "../../store/queue/request-paths.ts";

/** @deprecated Internal. Identifies a request. Two with the same key are the same request only if `body` is the same too. */
export interface RequestMark extends RequestLocks {
  /** The message's identity. */
  readonly digest: string;
}

/** @deprecated Internal. The responses of one consumer, for receivers that answer a duplicate as they answered the first request. */
export interface Answers {
  /** Where the consumer's messages wait, so that receivers of different inboxes find each other. */
  readonly place?: { readonly pool: object; readonly schema: string };
  /** Finds the rivals of a receiver with these options and settings. Only the lower-level calls have any. */
  readonly rivalsOf?: (options: never, settings: never) => Rivals;
  /** Keeps the pool of a declared consumer open for a webhook, until the returned function is called. See `WebhooksInHand`. */
  readonly inHand?: (messages?: readonly Received[]) => () => void;
  /** Throws `invalid-option` if the inbox's protection does not fit a receiver. `answersAgain`: see `checkReceiver`. */
  check(answersAgain: boolean): void;
  /** Builds the statement that stores a response. Run it, or return it, in the handler that applies the message. */
  keep(message: Identity, answer: Answer): Promise<BuiltStatement>;
  /** Stores a response now, unless there is one already. Resolves with the stored one. */
  keepNow(message: Identity, answer: Answer): Promise<Answer>;
  /** Resolves with the stored response, if there is one. */
  find(message: Identity): Promise<Answer | undefined>;
  /** Whether a stored message of a source is ready for a worker, with the key of this one. `queue`: by default, the consumer's. */
  waits(message: Message, source: string, queue?: string): Promise<boolean>;
  /** Whether two requests deliver one message, as the consumer's `fingerprint` option compares payloads. */
  isRepeat?(one: Message, other: Message): boolean;
  /** Tells a repeat what has become of its copy. `reopened`: process it again. `awaited`: its sender must send it again. */
  meetCopy?(message: Message, source: string): Promise<"reopened" | "awaited" | undefined>;
  /** Whether a worker for a source is running, in any process. */
  hasWorker(source: string): Promise<boolean>;
  /** Whether scheduled calls take the stored messages of a source, in the schema of this message. */
  isScheduled(message: Message, source: string): Promise<boolean>;
  /** Records the paths at which a receiver has got requests. Resolves with whether its source has no others, in any process. */
  areOnlyPaths(source: string, paths: readonly string[]): Promise<boolean>;
  /** `request`: what is not in the body, such as method and target. */
  markOf(message: Message, request: string): RequestMark;
  /** Builds the statement that shows the request to other processes until its transaction ends. */
  hold(mark: RequestMark): BuiltStatement;
  /** Whether a different request with the same key is running in any process. */
  isOtherRunning(mark: RequestMark): Promise<boolean>;
}

/** `storing` is only for the questions that decide whether a webhook is stored, because they must not wait for handlers either. */
export function createAnswers({ store, name, identify, settings }: LaneContext, storing: Store): Answers {
  const { consumer } = name;
  const digestOf = createIdentityDigest(consumer);
  return {
    place: { pool: store.driver.pool ?? store.driver, schema: store.schema },
    check: (answersAgain) => checkReceiver(settings.protect, answersAgain),
    keep: (message, answer) => keepResponse(store, consumer, digestOf(message), answer),
    keepNow: (message, answer) => keepResponseNow(store, consumer, digestOf(message), answer),
    async find(message) {
      const former = formerIdentityOf(message);
      return (
        (former && (await findResponse(store, digestOf(former)))) ?? findResponse(store, digestOf(message))
      );
    },
    waits: ({ tenant, key = "" }, source, queue = consumer) =>
      hasWaiting(storing, { consumer: queue, source: storedName(source), tenant, key }),
    isRepeat: (one, other) => one.id === other.id && isSame(identify(one), identify(other)),
    meetCopy: (message, source) =>
      meetCopy(storing, placesOf({ ...identify(message), source: storedName(source) })),
    async hasWorker(source) {
      const { reserved, running } = await readRoutes(storing, consumer);
      const name = storedName(source);
      // A lower-level worker with `untilDrained` reserves nothing.
      return reserved.includes(name) && running.some(({ owns, isBrief }) => !isBrief && owns.includes(name));
    },
    isScheduled: async (_message, source) =>
      (await listSchedules(storing)).some(
        ({ queue, takes }) => queue === consumer && takes !== "all" && takes.includes(storedName(source)),
      ),
    areOnlyPaths: (source, paths) => areOnlyPaths(store, { consumer, source, paths }),
    markOf(message, request) {
      const { digest, fingerprint } = identify(message);
      return { digest, running: lockOf([digest]), body: lockOf([digest, fingerprint.digest, request]) };
    },
    hold: holdRequest,
    isOtherRunning: (mark) => isOtherRunning(store, mark),
  };
}

/** A number for an advisory lock. The prefix keeps it apart from the application's own locks. */
const lockOf = (parts: readonly string[]): string =>
  hash("sha256", JSON.stringify(["transactional-inbox request", ...parts]), "buffer")
    .readBigInt64BE()
    .toString();
