// A decision about an unreadable delivery names no id. A replay does not look for its message, and lists the cases instead.
import { showValue, showList } from "../../util/show-value.ts";
import type { StoreCore } from "../../store/connection.ts";
import { findDecidedDeliveries } from "../../store/replay/find-decisions.ts";
import type { Chooser } from "./choose.ts";
import { unknownTo, type Original } from "./originals.ts";
import type { ReplayTarget } from "./policy.ts";

/** A chooser that watches what it takes. */
export interface Watched {
  readonly choose: Chooser;
  /** Call it after the last message. Returns a warning if a chosen message may come from an unreadable delivery that no one let through. */
  readonly doubt: () => string | undefined;
}

const mostNamed = 20;

/**
 * Watches for messages that may come from an unreadable delivery. A message that the delivery's consumer knows by its id
 * cannot.
 *
 * A projection or a rebuild is refused if the original has decided about such a delivery, and the source has a message that
 * the original does not know. Any replay is refused if someone has repaired an unreadable delivery in its own quarantine,
 * and it finds new messages.
 */
export async function watchDoubts(
  store: StoreCore,
  { kind, consumer, originals }: ReplayTarget & { readonly originals: readonly Original[] },
  choose: Chooser,
): Promise<Watched> {
  // If the replay's own repair gave a message another id than the format finds now, it would be applied twice.
  const own = (await findDecidedDeliveries(store, [consumer])).filter(({ status }) => status === "repaired");
  const theirs = kind === "compensate" ? [] : originals.flatMap(({ unreadable }) => unreadable);
  const cases = [
    { deliveries: theirs, names: originals.flatMap(({ names }) => names) },
    { deliveries: own, names: [consumer] },
  ]
    .filter(({ deliveries }) => deliveries.length > 0)
    .map((one) => ({ ...one, ids: [] as string[], count: 0 }));
  return {
    async choose(messages) {
      const choices = await choose(messages);
      const taken = messages.filter((_, i) => choices[i] === "take");
      for (const one of cases)
        for (const { id } of await unknownTo(store, one.names, taken))
          if (one.count++ < mostNamed) one.ids.push(showValue(id));
      return choices;
    },
    doubt: () =>
      cases
        .filter(({ count }) => count > 0)
        .map(({ deliveries, names, ids, count }) => {
          const entries = new Set(deliveries.map(({ entry, status }) => `${entry} (${status})`));
          return (
            `${showValue(names[0])} could not read these deliveries: ${showList([...entries], mostNamed)}. ` +
            `It has no record of these messages, which may come from them: ${showList(ids, mostNamed, count)}.`
          );
        })
        .join(" ") || undefined,
  };
}
