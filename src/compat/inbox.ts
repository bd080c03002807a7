import "./channels.ts";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { invalidOption } from "../errors.ts";
import * as current from "./inference/create-inbox.ts";
import type { DryRun, DryRunOptions } from "../inbox/calls/dry-run.ts";
import type { Handler } from "../inbox/handler.ts";
import type { DataOf } from "../inbox/inbox.ts";
import type { InboxOptions as CurrentOptions } from "../inbox/options.ts";
import type { Run, RunOptions as CurrentRunOptions } from "../inbox/run/run.ts";
import type { Source } from "../inbox/source.ts";
import type { DbOf } from "../orm/db-of.ts";
import type { RetryOptions as CurrentRetryOptions } from "../queue/retry.ts";
import { isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { tuned } from "../util/tuning.ts";
import {
  adapt,
  between,
  milliseconds,
  notBoth,
  obsolete,
  random,
  whole,
  type OptionsOf,
} from "./old-options.ts";
import { repairedMessage, type AnyEntry } from "./operate/entries.ts";
import { maxDurationMs } from "../util/duration.ts";

const growth = {
  /** @deprecated Delays double. */
  factor: between(1, 100),
  /** @deprecated Half of a delay is random. */
  jitter: between(0, 1),
};
const backOff = { ...growth, delayMs: whole(0, 86_400_000), maxDelayMs: whole(0, 604_800_000) };

/** @deprecated Use `RetryOptions`. */
export type BackOff = OptionsOf<typeof backOff>;

const ofRetry = {
  ...growth,
  /** @deprecated `delayMs` also applies to failures of the environment. */
  environment: (given: BackOff): object => ({
    environment: tuned(adapt(given, backOff), { delayMs: 1_000, maxDelayMs: 60_000, factor: 2, jitter: 0.5 }),
  }),
};

const ofInbox = {
  /** @deprecated Use `retention`. */
  windowMs: whole(1, maxDurationMs, "retentionMs"),
  /** @deprecated */
  claimLockTimeoutMs: milliseconds(),
  /** @deprecated */
  maxConflicts: whole(0, 1_000_000),
  /** @deprecated */
  random,
};

const ofRun = {
  /** @deprecated */
  extendEveryMs: milliseconds(),
  /** @deprecated */
  progressEveryMs: milliseconds(),
  /** @deprecated Ids are kept as long as the broker keeps messages. */
  windowCheck: obsolete<"warn" | "strict">(
    'ids are kept as long as the broker keeps messages. If it keeps them forever, set retention: "forever"',
  ),
};

/** How often and when a failed message is tried again. */
export interface RetryOptions extends CurrentRetryOptions, OptionsOf<typeof ofRetry> {}

/** The options of `createInbox`. */
export interface InboxOptions<Schema extends StandardSchemaV1 | undefined = undefined, Orm = unknown>
  extends CurrentOptions<Schema, Orm>, OptionsOf<typeof ofInbox> {
  readonly retry?: RetryOptions | undefined;
}

/** The options of `inbox.run`. */
export interface RunOptions extends CurrentRunOptions, OptionsOf<typeof ofRun> {}

/** Applies the messages of one consumer. */
export interface Inbox<Data = unknown, Db = unknown> extends current.Inbox<Data, Db> {
  run(source: Source, handler: Handler<Data, unknown, Db>, options?: RunOptions): Run;
  acceptFrom(source: Source, options?: Omit<RunOptions, "mode">): Run;
  dryRun(
    message: current.Given | AnyEntry,
    handler: Handler<Data, unknown, Db>,
    options?: DryRunOptions,
  ): Promise<DryRun>;
}

/** Translates the old options of an inbox. Throws `invalid-option`. */
export function inboxOptions<Options extends Pick<InboxOptions, "retry" | "windowMs" | "retention">>(
  options: Options,
): Options {
  notBoth({ windowMs: options?.windowMs, retention: options?.retention });
  const retry = adapt(options?.retry, ofRetry);
  return adapt(retry === options?.retry ? options : { ...options, retry }, ofInbox);
}

/** Makes an inbox for one consumer. Throws `invalid-option` for wrong options. Opens no connection yet. */
export function createInbox<Schema extends StandardSchemaV1 | undefined = undefined, Orm = undefined>(
  options: InboxOptions<Schema, Orm>,
): Inbox<DataOf<Schema>, DbOf<Orm>> {
  const inbox = current.createInbox<Schema, Orm>(inboxOptions(options));
  const { store } = options;

  function runOptions(source: Source, given: RunOptions = {}): RunOptions {
    const { protect, strict } = tuned(source, { protect: given?.protect, strict: false });
    if (strict && isSchemaStores(store)) throw invalidOption('order: "strict" works with one schema only.');
    return adapt(protect === undefined ? given : { protect, ...given }, ofRun);
  }

  return {
    ...inbox,
    run: (source, handler, given) => inbox.run(source, handler, runOptions(source, given)),
    acceptFrom: (source, given) => inbox.acceptFrom(source, runOptions(source, given)),
    dryRun: async (given, ...rest) =>
      inbox.dryRun(isEntry(given) ? repairedMessage(given, {}) : given, ...rest),
  };
}

const isEntry = (given: current.Given | AnyEntry): given is AnyEntry => "firstFailedAt" in Object(given);
