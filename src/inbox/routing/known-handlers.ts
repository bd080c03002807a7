import { checkNames } from "../../options/known-options.ts";
import { showValue } from "../../message/show-value.ts";
import type { Log } from "../../observe/log.ts";
import type { beginUntil } from "../calls/begin-limit.ts";
import { callerSource, checkedSource } from "./source-names.ts";
import type { LeftByCalls } from "./left-by-calls.ts";
import type { Siblings } from "./inferring-router.ts";

/** Options of `process`, `accept` and the like. */
export interface CallOptions {
  /**
   * A name for where the message comes from. If the message has to wait, or is retried from quarantine, the worker that has this
   * name in its `sources` handles it.
   */
  readonly source?: string | undefined;
}

/** The options that the inbox's own receivers give. */
export interface ReceiverCallOptions extends CallOptions {
  readonly [beginUntil]?: AbortSignal | undefined;
}

/** The source that a call names, if any. Throws `invalid-option`. */
export function namedSource(options: CallOptions | undefined): string | undefined {
  // `messages.map(inbox.accept)` passes an index.
  if (options === undefined || typeof options === "number") return undefined;
  checkNames("", options, { source: true });
  return options.source === undefined ? undefined : checkedSource(options.source);
}

/** Notices that `process` and a run of one inbox have the same function, so that the run can take what `process` leaves. */
export class KnownHandlers {
  readonly routers: Siblings;
  readonly #running = new Map<string, object>();

  constructor(left: LeftByCalls) {
    this.routers = { running: new Set(), handlerOf: new Map(), left };
  }

  /** Returns the source for the messages of a call that names none. */
  called(handler: object): string {
    for (const router of this.routers.running) {
      const source = router.sourceForCalls(handler);
      if (source !== undefined) return source;
    }
    return callerSource;
  }

  /** Notes that a run begins. Returns the sources of its handler. */
  begins(source: string, handler: object, log: Log): readonly string[] {
    if ((this.#running.get(source) ?? handler) !== handler)
      log.warn(
        `Two runs read sources with the name ${showValue(source)}, so they share their retries. If their handlers do different things, give each source its own name.`,
      );
    this.#running.set(source, handler);
    return [source];
  }

  /** Notes that a run has ended. */
  ended(source: string, handler: object): void {
    if (this.#running.get(source) === handler) this.#running.delete(source);
  }
}
