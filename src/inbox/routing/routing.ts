import type { Store } from "../../store/store.ts";
import type { Router } from "./router.ts";

/** A `run` or a `work` that is about to start. */
export interface Starting {
  readonly store: Store;
  readonly consumer: string;
  readonly handler: object;
}

/** A message of a call that has its outcome. */
export interface Called {
  readonly handler: object;
  readonly source: string;
  readonly digest: string;
  readonly fingerprint: { readonly digest: string };
}

/** Decides under which name a message waits, and which worker takes it. A route states that, and the lower-level calls infer it. */
export interface Routing {
  /** Returns the name for the messages of a call that names none. */
  sourceOfCall(handler: object): string;
  /** Returns the name for the messages of a source. */
  sourceOfRun(name: string): string;
  /** Returns the router of a run. `source` is the result of `sourceOfRun`. */
  forRun(run: Starting & { readonly source: string; readonly mode: RunMode }): Router;
  /** Returns the router of a worker. `isLasting` is false with `untilDrained`. */
  forWork(
    work: Starting & { readonly sources: readonly string[] | undefined; readonly isLasting: boolean },
  ): Router;
  /** Returns the routing for the messages that wait in `home` while their schema is away. */
  forDetour(): Routing;
  /** Called with the outcome of each message that a call has given to a handler. */
  noteCall?(store: Store, message: Called, outcome: string): void;
}

/**
 * What a worker does with messages of a source. `inline`: handles them. `store-first`: stores them, and then handles them. `store-only`:
 * stores them for other processes.
 */
export type RunMode = "inline" | "store-first" | "store-only";
