import { checkNames } from "../../options/known-options.ts";
import { showValue } from "../../message/show-value.ts";
import type { Log } from "../../observe/log.ts";
import { callerSource, checkedSource } from "./source-names.ts";
import type { Router } from "./router.ts";

/** Options of `process`, `accept` and the like. */
export interface CallOptions {
  /**
   * A name for where the message comes from. If the message has to wait, or is retried from quarantine, the worker that has this
   * name in its `sources` handles it.
   */
  readonly source?: string | undefined;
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
  /** Of the runs and workers that have not ended. */
  readonly routers = new Set<Router>();
  readonly #sourceOf = new WeakMap<object, string>();
  readonly #running = new Map<string, object>();
  #ofCalls: object | "none" | "several" = "none";

  /** Returns the source for the messages of a call that names none. */
  called(handler: object): string {
    const source = this.#sourceOf.get(handler);
    if (source !== undefined) return source;
    this.#ofCalls = this.#ofCalls === "none" || this.#ofCalls === handler ? handler : "several";
    return callerSource;
  }

  /** Notes that a run begins. Returns the sources of its handler. */
  begins(source: string, handler: object, log: Log): readonly string[] {
    if ((this.#running.get(source) ?? handler) !== handler)
      log.warn(
        `Two runs read sources with the name ${showValue(source)}, so they share their retries. If their handlers do different things, give each source its own name.`,
      );
    this.#running.set(source, handler);
    this.#sourceOf.set(handler, source);
    return this.#ofCalls === handler ? [source, callerSource] : [source];
  }

  /** Notes that a run has ended. */
  ended(source: string, handler: object): void {
    this.#running.delete(source);
    this.#sourceOf.delete(handler);
  }
}
