import { anything, aText, aWholeNumber, checkOptions, required } from "../../util/options/option-rules.ts";
import { InboxError, invalidOption } from "../../errors.ts";
import { checkConsumer } from "../../message/check-name.ts";
import { showValue } from "../../util/show-value.ts";
import type { Decider } from "../../store/quarantine/decision.ts";
import {
  compareConsumers,
  refuseRetired,
  retireConsumer,
  type Succession,
} from "../../store/replay/retire-consumer.ts";
import type { Store } from "../../store/store.ts";
import { checkedDecider } from "../decider.ts";

export interface RetireOptions extends Decider {
  /** The consumer that is retired, such as `projection("balances", 2)`. */
  readonly consumer: string;
  /** The consumer that takes over, such as `projection("balances", 3)`. */
  readonly successor: string;
  /** How many of its messages the successor may not have applied yet, or have applied against a decision. Default 0. */
  readonly allowMissing?: number | undefined;
}

const nameRules = { consumer: required(aText), successor: required(aText) };

/** Compares a successor with the consumer that it takes over from. Scans the ledger, and leaves out ids that are deleted. */
export async function compareSuccessor(
  store: Store,
  options: Pick<RetireOptions, "consumer" | "successor">,
): Promise<Succession> {
  checkOptions("compareSuccessor: ", options, nameRules);
  return compareConsumers(store, options.consumer, options.successor);
}

/** In how many messages a successor differs from its consumer. */
export const shortfallOf = ({ missing, stored, overruled }: Succession): number =>
  missing + stored + overruled;

/**
 * Retires a consumer whose successor has applied all of its messages. Its workers stop within seconds, and no new ones start. Rejects with
 * `not-caught-up`, with `consumer-retired` if it is retired already, and with `decision-needs` without who and why.
 */
export async function retire(store: Store, options: RetireOptions): Promise<Succession> {
  checkOptions("retire: ", options, {
    ...nameRules,
    allowMissing: aWholeNumber(0, Number.MAX_SAFE_INTEGER),
    by: anything,
    why: anything,
  });
  const { consumer, successor, allowMissing = 0 } = options;
  const decider = checkedDecider(options);
  if (checkConsumer("consumer", consumer) === checkConsumer("successor", successor)) {
    throw invalidOption(
      `consumer and successor must be two names; got ${showValue(consumer)} and ${showValue(successor)}.`,
    );
  }
  await refuseRetired(store, consumer);
  const found = await compareConsumers(store, consumer, successor);
  if (found.applied === 0) {
    throw new InboxError(
      "not-caught-up",
      `${showValue(consumer)} has not applied any messages. Check the name.`,
    );
  }
  if (shortfallOf(found) > allowMissing) {
    throw new InboxError(
      "not-caught-up",
      `${showValue(consumer)} has applied ${found.applied} messages. ${showValue(successor)} has never seen ${found.missing} of ` +
        `them and of those that still wait, has not applied ${found.stored} that it has stored, and has applied ${found.overruled} ` +
        "that were discarded or repaired.",
    );
  }
  await retireConsumer(store, consumer, successor, decider, found);
  return found;
}
