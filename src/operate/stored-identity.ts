// A digest is made of the id and the producer as they arrived, so the decoded ones that a handler sees lead to no row.
import { hasCode, InboxError } from "../errors.ts";
import { identityDigest } from "../message/identity.ts";
import type { Identity } from "../message/message.ts";
import { recordPlace } from "../message/record-id.ts";
import { printable } from "../message/show-value.ts";
import type { StoreCore } from "../store/connection.ts";
import { decodes, encodedAdvice } from "../store/decoded-values.ts";
import { findNames } from "../store/explain/find-traces.ts";
import { historyNames } from "../store/explain/history-names.ts";
import { knownDigests } from "../store/explain/search.ts";
import { historyOfMessages } from "../store/history/find-history.ts";
import { keptBy } from "../store/retention/kept-by.ts";
import { ifAllowed } from "./show-history.ts";

/** An identity with its id, its producer, or both in quotes. */
const quoted = ({ tenant, producer, id }: Identity): readonly Identity[] => [
  { tenant, producer, id: JSON.stringify(id) },
  { tenant, producer: JSON.stringify(producer), id },
  { tenant, producer: JSON.stringify(producer), id: JSON.stringify(id) },
];

/**
 * Returns the identity under which a consumer has stored a message, or else the given object. It finds values in quotes by their
 * digests. Other encodings need a scan, which it makes only if the consumer's module says that it decodes.
 */
export async function storedIdentity(store: StoreCore, consumer: string, given: Identity): Promise<Identity> {
  if (!decodes(store, consumer, "possible") || recordPlace(given.id) !== undefined) return given;
  const likely = [given, ...quoted(given)];
  const digests = likely.map((one) => identityDigest(consumer, one));
  const kept = (await ifAllowed(historyOfMessages(store, digests))) ?? [];
  const known = [
    ...((await ifAllowed(knownDigests(store, digests))) ?? []),
    ...kept.map(({ row }) => row.digest),
  ];
  const found = likely.find((_, at) => known.includes(digests[at]!));
  if (found !== undefined || !decodes(store, consumer, "declared")) return found ?? given;
  const filter = { consumer, tenant: given.tenant, producer: given.producer };
  const name =
    (await findNames(store, given.id, filter))[0] ??
    (await ifAllowed(historyNames(store, given.id, filter)))?.[0];
  return name === undefined ? given : { tenant: name.tenant, producer: name.producer, id: name.id };
}

/** The identity to erase. It differs from the given one only if the consumer's module says that it decodes. */
export const declaredIdentity = async (
  store: StoreCore,
  consumer: string,
  given: Identity,
): Promise<Identity> =>
  decodes(store, consumer, "declared") ? storedIdentity(store, consumer, given) : given;

/** Returns a function that rethrows an error. It adds to `identity-unknown` if the consumer has the message under encoded values. */
export const namingEncoded =
  (store: StoreCore, consumer: string, given: Identity) =>
  async (error: unknown): Promise<never> => {
    const stored = hasCode(error, "identity-unknown") ? await storedIdentity(store, consumer, given) : given;
    if (stored === given) throw error;
    throw new InboxError(
      "identity-unknown",
      `Nothing was erased, because the message is stored with values that are encoded as JSON: id ${printable(stored.id)}, producer ${printable(stored.producer)}. ${encodedAdvice}.`,
    );
  };

/** `keptBy`, also for the identity that a handler sees. */
export async function keptByDecoded(store: StoreCore, given: Identity): Promise<readonly string[]> {
  const found = await keptBy(store, given);
  if (found.length > 0) return found;
  const own = await declaredIdentity(store, store.routes?.[0]?.consumer ?? "", given);
  const consumers = new Set<string>();
  for (const identity of own === given ? quoted(given) : [own])
    for (const consumer of await keptBy(store, identity))
      if (decodes(store, consumer, "possible")) consumers.add(consumer);
  return [...consumers].sort();
}
