import { invalidOption } from "../errors.ts";
import { identityDigest } from "../message/identity.ts";
import type { Identity } from "../message/message.ts";
import { refuseNearNames } from "../util/options/unknown-names.ts";
import { showValue } from "../util/show-value.ts";
import { derivedEffectId, effectDigest } from "../outbox/effect-id.ts";
import { asLatestRuns } from "../outbox/timer-id.ts";
import { effectEnds } from "../store/effects/effect-results.ts";
import type { Store } from "../store/store.ts";

/** Names an effect. */
export interface EffectName {
  /** The destination's name. */
  readonly destination: string;
  /** Who requested it: the consumer, unless the outbox names another producer. */
  readonly producer: string;
  /** The effect's id. */
  readonly id: string;
  /** The tenant that it belongs to. A declared consumer gives an effect the tenant of its message. Default `""`. */
  readonly tenant?: string | undefined;
}

/** What became of an effect, and what its destination answered. */
export interface EffectResult {
  /**
   * `waiting`: not sent yet. `quarantined`: needs a decision. `sent`: the destination confirmed it. `expired`: it was not sent
   * in time. `cancelled`: it was cancelled in time. `ambiguous`: it expired or was cancelled after an attempt that may have arrived.
   * `discarded`: someone decided not to send it.
   * `unknown`: it was never requested, or is deleted.
   */
  readonly outcome:
    "waiting" | "quarantined" | "sent" | "expired" | "ambiguous" | "discarded" | "cancelled" | "unknown";
  /** The destination's answer, as text, up to 4 KiB. */
  readonly result: string | undefined;
  /** The status of the answer, if it has one. */
  readonly status: number | undefined;
  /** When it was sent, cancelled, discarded or found expired, by the database's clock. */
  readonly at: Date | undefined;
}

/**
 * What became of effects, in the order of their names. With this, a handler can answer a duplicate request with what was sent for
 * the first one. Reads only what is committed.
 */
export async function effectResults(
  store: Store,
  effects: readonly EffectName[],
): Promise<readonly EffectResult[]> {
  const names = effects.map((effect, index) => {
    const { destination, tenant = "", producer, id } = effect;
    const name = { destination, tenant, producer, id };
    // With a misspelt tenant, it would be another effect.
    refuseNearNames(`effects[${index}].`, effect, name);
    for (const [field, value] of Object.entries(name)) {
      if (typeof value === "string") continue;
      throw invalidOption(`effects[${index}].${field} must be a text, not ${showValue(value)}.`);
    }
    return name;
  });
  const named = (await asLatestRuns(store, names)).map((name) => ({
    ...name,
    digest: effectDigest(name.destination, name),
  }));
  const ends = new Map((await effectEnds(store, named)).map((end) => [end.digest, end]));
  return named.map(({ digest }) => {
    const end = ends.get(digest);
    if (end === undefined) return { outcome: "unknown", result: undefined, status: undefined, at: undefined };
    const { outcome = end.quarantined ? "quarantined" : "waiting", result, status, at } = end;
    return { outcome, result, status, at };
  });
}

/** The id of an effect that a handler requested without an id. `index`: which of these effects it was, from 0. */
export const effectIdOf = (
  consumer: string,
  { tenant, producer, id }: Pick<Identity, "producer" | "id"> & { readonly tenant?: string | undefined },
  index = 0,
): string => derivedEffectId(identityDigest(consumer, { tenant: tenant ?? "", producer, id }), index);
