import { checkName, refuseInvisible } from "../message/check-name.ts";
import { maxProducerBytes } from "../message/limits.ts";
import { createLog, type Logger } from "../observe/log.ts";
import { warnOfNames } from "../options/known-options.ts";
import { rulesOf } from "../options/rules.ts";
import { checkStore } from "../store/check-store.ts";
import type { CancelAnswer, ReplaceAnswer } from "../store/effects/cancel.ts";
import type { Store } from "../store/store.ts";
import type { Added } from "../util/added.ts";
import type { ToDestination } from "./destinations.ts";
import type { EffectInput, EffectTarget, SentEffect } from "./effect.ts";
import { outboxCalls } from "./outbox-calls.ts";

export interface OutboxOptions {
  /** Where the inbox keeps its tables: `postgres(pool)`. */
  readonly store: Store;
  /**
   * The name of your application as a sender, 1 to 512 bytes. Receivers recognise an effect by this name and its id, so never
   * change it.
   */
  readonly producer: string;
  /** Called for each `send`. Returns headers to add to the effects, such as trace context. */
  readonly headers?: (() => Readonly<Record<string, string>>) | undefined;
  /** Takes warnings. Default: they go to stderr. */
  readonly logger?: Logger | undefined;
}

export interface Outbox extends Added<OutboxChanges> {
  /**
   * Stores an effect in your open transaction: a client of `pg` on which BEGIN ran, the `sql` of a `sql.begin` callback, or any
   * object with `query` that runs in the transaction. If it commits, a relay sends the effect at least once, always under
   * this id.
   *
   * Rejects with `effect-conflict` if the id was used at this destination with another payload, with `invalid-effect`,
   * and with `not-a-transaction` before anything is written.
   */
  send(tx: unknown, effect: ToDestination<EffectInput>): Promise<SentEffect>;
  /** Stores many effects in one statement. If it rejects, roll back, because some of them may be stored. */
  sendAll(tx: unknown, effects: readonly ToDestination<EffectInput>[]): Promise<readonly SentEffect[]>;
}

interface OutboxChanges {
  /**
   * Cancels an effect in your open transaction, and says whether that came in time. A rollback undoes it. Requesting the same id again
   * does not bring the effect back.
   */
  cancel(tx: unknown, effect: EffectTarget): Promise<CancelAnswer>;
  /**
   * Gives the effect with this id another body, type, headers, delay and lifetime, unless it may have been sent. It keeps its key, and
   * its place among the effects of that key.
   */
  replace(tx: unknown, effect: ToDestination<EffectInput>): Promise<ReplaceAnswer>;
}

/** Creates an outbox for the lower-level calls. A declared consumer has its own `outbox`. Throws `invalid-option`. */
export function createOutbox(options: OutboxOptions): Outbox {
  warnOfNames("createOutbox: ", options, { store: true, producer: true, headers: true, logger: true });
  refuseInvisible("producer", options.producer);
  const { store, producer, headers } = options;
  checkStore(store);
  checkName("producer", producer, maxProducerBytes);
  return outboxCalls({
    producer,
    headers,
    rules: rulesOf(options),
    log: createLog(options.logger),
    place: (_tx, effects) => Promise.resolve([{ store, given: effects, effects }]),
  });
}
