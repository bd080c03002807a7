import { InboxError } from "../errors.ts";
import { checkName, refuseInvisible } from "../message/check-name.ts";
import { maxProducerBytes } from "../message/limits.ts";
import { showValue } from "../message/show-value.ts";
import { createLog, type Logger } from "../observe/log.ts";
import { rulesOf } from "../options/rules.ts";
import { checkStore } from "../store/check-store.ts";
import {
  cancelEffect,
  replaceEffect,
  type CancelAnswer,
  type ChangeIn,
  type EffectAddress,
  type ReplaceAnswer,
} from "../store/effects/cancel.ts";
import type { NewEffect } from "../store/effects/effect.ts";
import { inCallersTransaction, sendEffects } from "../store/effects/send.ts";
import type { Store } from "../store/store.ts";
import type { Added } from "../util/added.ts";
import { checkEffect, checkTarget, withAddress } from "./check-effect.ts";
import { checkLifetime } from "./check-lifetime.ts";
import type { ToDestination } from "./destinations.ts";
import type { EffectInput, EffectTarget, SentEffect } from "./effect.ts";
import { explainUnknown } from "./explain-unknown.ts";
import type { Called } from "./warn-once-at.ts";
import { warnOfNames } from "../options/known-options.ts";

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

/** Creates an outbox. Throws `invalid-option`. */
export function createOutbox(options: OutboxOptions): Outbox {
  warnOfNames("createOutbox: ", options, { store: true, producer: true, headers: true, logger: true });
  refuseInvisible("producer", options.producer);
  const { store, producer, headers } = options;
  checkStore(store);
  checkName("producer", producer, maxProducerBytes);
  const checking = { rules: rulesOf(options), log: createLog(options.logger) };
  function checked(effects: readonly EffectInput[], called: Called): readonly NewEffect[] {
    const added = headers?.();
    const all = effects.map((effect) => checkEffect(producer, effect, added));
    for (const effect of all) checkLifetime(effect, checking, called);
    return all;
  }
  const sendAll: Outbox["sendAll"] = async (tx, effects) =>
    storeEffects(store, tx, checked(effects, sendAll));
  const send: Outbox["send"] = async (tx, effect) =>
    (await storeEffects(store, tx, checked([effect], send)))[0]!;
  const replace: OutboxChanges["replace"] = async (tx, effect) =>
    change({ tx, caller: "outbox.replace" }, withAddress(checked([effect], replace)[0]!), replaceEffect);
  async function change<Effect extends EffectAddress, Answer>(
    { tx, caller }: { readonly tx: unknown; readonly caller: string },
    effect: Effect,
    how: (tx: ChangeIn, effect: Effect) => Promise<Answer>,
  ): Promise<Answer | "unknown"> {
    const request = { caller, effects: [effect] };
    const answer = await inCallersTransaction(tx, request, async (transaction, proof) => {
      const within: ChangeIn = { store, proof, query: (text, values) => transaction.query(text, values) };
      const found = await how(within, effect);
      if (found === "unknown")
        await explainUnknown(within, effect, { log: checking.log, usual: { tenant: "", producer } });
      return found;
    });
    return answer ?? "unknown";
  }
  return {
    sendAll,
    send,
    cancel: async (tx, target) =>
      change({ tx, caller: "outbox.cancel" }, checkTarget(producer, target), cancelEffect),
    replace,
  };
}

/** Stores each effect once. Effects with the same id and payload are the same effect. */
async function storeEffects(
  store: Store,
  tx: unknown,
  effects: readonly NewEffect[],
): Promise<readonly SentEffect[]> {
  const first = new Map<string, NewEffect>();
  for (const effect of effects) {
    const before = first.get(effect.digest);
    if (before === undefined) first.set(effect.digest, effect);
    else if (before.fingerprint !== effect.fingerprint) throw conflict(effect);
  }
  const known = await sendEffects(store, tx, [...first.values()]);
  for (const effect of first.values()) {
    const fingerprint = known.get(effect.digest);
    if (fingerprint !== undefined && fingerprint !== effect.fingerprint) throw conflict(effect);
  }
  return effects.map((effect) => ({
    id: effect.id,
    fresh: !known.has(effect.digest) && first.get(effect.digest) === effect,
  }));
}

const conflict = ({ id, destination }: NewEffect): InboxError =>
  new InboxError(
    "effect-conflict",
    `The effect ${showValue(id)} to ${showValue(destination)} was asked for before with another payload. ` +
      "Roll back, and use another id for another effect.",
  );
