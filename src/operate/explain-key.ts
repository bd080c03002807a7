import { storedWithKey, type Keyed, type KeyRequest } from "../store/explain/stored-with-key.ts";
import { searchHistory } from "../store/history/search-history.ts";
import { queueOf } from "../store/queue/queue-name.ts";
import type { Store } from "../store/store.ts";
import { explainNamed, isOnlyIgnored, type Explanation, type MessageState } from "./explain.ts";
import { createRedaction } from "./redact.ts";
import { ifAllowed, nameOfRow } from "./show-history.ts";
import { labelsOf } from "./effect-name.ts";
import { isPastLifetime } from "./past-lifetime.ts";

/** A message or an effect in the list of a key. It has no payload. */
export interface KeyLine
  extends Keyed, Partial<Pick<Explanation, "route" | "waitsFor" | "pauses" | "requestedBy" | "resend">> {
  readonly state: MessageState | "ignored";
  /** For an effect: the id of the message that `requestedBy` refers to. */
  readonly messageId?: string | undefined;
}

/** All that is known about a key. */
export interface KeyExplanation {
  /** Oldest first. */
  readonly lines: readonly KeyLine[];
  /** Whether the limit may have left older ones out. */
  readonly hasMore: boolean;
  readonly isHistoryDenied: boolean;
}

/** Says what the list of a key can lack. */
export const keyGaps =
  "Applied messages keep their key only if their route has a history, and sent effects only if their destination has one.";

const nameOf = (one: Omit<Keyed, "at" | "type">): string =>
  JSON.stringify([queueOf(one), one.tenant, one.producer, one.id ?? [one.entry]]);

const byTime = (a: Keyed, b: Keyed): number => a.at.getTime() - b.at.getTime();

/** Lists the messages and effects with a key, and the effects of these messages. Without a history, only its message leads to a sent effect. */
export async function explainKey(store: Store, request: KeyRequest): Promise<KeyExplanation> {
  const { limit, ...filter } = request;
  const stored = await storedWithKey(store, { ...request, limit: limit + 1 });
  // Last, because a message that was waiting may be there by now.
  const history = await ifAllowed(searchHistory<string>(store, filter, { limit, withEffects: true }));
  const kept = (history?.rows ?? []).map((row): Keyed => ({
    ...nameOfRow(row),
    type: row.type,
    at: row.handledAt,
  }));
  const all = new Map([...stored, ...kept].reverse().map((one) => [nameOf(one), one]));
  const newest = [...all.values()].sort(byTime).slice(-limit);
  const lines = new Map<string, KeyLine>();
  for (const one of newest)
    if (one.id === undefined) lines.set(nameOf(one), { ...one, state: "quarantined" });
  const names = newest.flatMap(({ tenant = "", producer = "", id, ...one }) =>
    id === undefined ? [] : { consumer: one.consumer, destination: one.destination, tenant, producer, id },
  );
  const explained = await explainNamed(store, names, createRedaction({}));
  for (const one of explained) lines.set(nameOf(one), lineOf(one, all.get(nameOf(one))));
  for (const { id: messageId, effects } of explained)
    for (const effect of effects)
      lines.set(nameOf(effect), { ...lineOf(effect, all.get(nameOf(effect))), messageId });
  return {
    lines: [...lines.values()].sort((a, b) => byTime(a, b) || Number(!a.consumer) - Number(!b.consumer)),
    hasMore: all.size > limit || history?.next !== undefined,
    isHistoryDenied: history === undefined,
  };
}

function lineOf(one: Explanation, found: Keyed | undefined): KeyLine {
  const { consumer, destination, route, tenant, producer, id, waitsFor, pauses, requestedBy } = one;
  // The history has a later time than the transaction, which would put a message after its effects.
  const at =
    one.requestedAt ??
    one.ledger?.processedAt ??
    one.effects[0]?.requestedAt ??
    found?.at ??
    one.effectHistory?.at(-1)?.handledAt ??
    one.at;
  const hasExpired = one.resend === undefined && isPastLifetime(one.waiting);
  const state = isOnlyIgnored(one) ? "ignored" : hasExpired ? "expired" : one.state;
  const type = found?.type ?? labelsOf(one).type;
  const [entry] = one.openEntries;
  return {
    at,
    state,
    consumer,
    destination,
    route,
    tenant,
    producer,
    id,
    type,
    entry,
    ...(!hasExpired && { waitsFor, pauses }),
    requestedBy,
    ...(one.resend && { resend: one.resend }),
  };
}
