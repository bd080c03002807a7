import type { Log } from "../../observe/log.ts";
import type { EffectCheck } from "../handlers/handler-outbox.ts";
import type { RouteWatch } from "../report/route-watch.ts";
import type { ModeJudge } from "../../message/formats/modes.ts";
import type { Message } from "../../message/message.ts";

/** A route's option `deadLetters`. `headers` are in lower case. `decodes`: the route's format decodes bodies. */
export interface RouteLetters {
  readonly destination: string;
  readonly codes: readonly string[];
  readonly headers: readonly string[];
  readonly decodes: boolean;
}

/** The route that an engine serves. */
export interface DeclaredRoute {
  readonly name: string;
  /** Its name and its former names, as waiting messages carry them. */
  readonly names: readonly string[];
  /** The name under which new messages wait. */
  readonly storesAs: string;
  /** The consumer's log. The routes share it, so that a problem of the consumer is logged once. */
  readonly log: Log;
  /** Whether the consumer has other routes, whose messages may be next in the line of a key. */
  readonly hasNeighbours: boolean;
  /** Whether it has the option `schedule`. */
  readonly hasSchedule?: boolean | undefined;
  /** The route's option of this name. */
  readonly keyless?: "parallel" | undefined;
  /** Whether its format names a key. */
  readonly namesKey?: boolean | undefined;
  readonly takesWebhooks?: boolean;
  /** Whether a route with `ids()` has the same sender, and so may get the same events. */
  readonly sharesIds?: boolean;
  readonly checkEffect: EffectCheck;
  /** The route's option of this name, and then `judgeMode`. */
  readonly ignore?: ((message: Message) => unknown) | undefined;
  /** Set if its vendor sends test events to live endpoints. */
  readonly judgeMode?: ModeJudge | undefined;
  /** How long it keeps its history, in milliseconds. `undefined`: it keeps none. */
  readonly historyMs?: number | undefined;
  /** Set in a replay, which may go by ids, if its handler is that of a route with `protect: idempotent()`. */
  readonly isIdempotent?: boolean | undefined;
  readonly notSecret?: readonly string[] | undefined;
  /** Where it reports new entries in quarantine, and for which codes. */
  readonly deadLetters?: RouteLetters | undefined;
  /** Its handler before anything wraps it. A `byType` tells which types it ignores. */
  readonly handler: object;
  /** Knows all routes of the consumer. */
  readonly watch: RouteWatch;
}
