// A digest is made of the id and the producer as they arrived, so the decoded ones that a handler sees lead to no row.
import { hasCode, InboxError } from "../errors.ts";
import { identityDigest } from "../message/identity.ts";
import type { Identity } from "../message/message.ts";
import { recordPlace } from "../message/record-id.ts";
import { printable } from "../util/show-value.ts";
import type { StoreCore } from "../store/connection.ts";
import { decodes, encodedAdvice } from "../store/decoded-values.ts";
import { findNames, historyNames } from "../store/explain/find-traces.ts";
import { knownDigests } from "../store/explain/search.ts";
import { historyOfMessages } from "../store/history/find-history.ts";
import { keptBy } from "../store/retention/kept-by.ts";
import { ifAllowed } from "./show-history.ts";

/** An identity with its id, its producer, or both in the usual encodings: in quotes, or in Kafka Connect's wrapper. */
const usualForms = ({ tenant, producer, id }: Identity): readonly Identity[] =>
  [
    (payload: string): string => JSON.stringify(payload),
    (payload: string): string => JSON.stringify({ schema: { type: "string", optional: false }, payload }),
    (payload: string): string => JSON.stringify({ schema: { type: "string", optional: true }, payload }),
  ].flatMap((encode) => [
    { tenant, producer, id: encode(id) },
    { tenant, producer: encode(producer), id },
    { tenant, producer: encode(producer), id: encode(id) },
  ]);

/** Returns the identity under which a consumer has stored a message, or else the given object. It reads by digests, so it finds only `usualForms`. */
export const storedIdentity = async (
  store: StoreCore,
  consumer: string,
  given: Identity,
): Promise<Identity> => (await byDigest(store, consumer, given)) ?? given;

async function byDigest(store: StoreCore, consumer: string, given: Identity): Promise<Identity | undefined> {
  if (!decodes(store, consumer, "possible") || recordPlace(given.id) !== undefined) return given;
  const likely = [given, ...usualForms(given)];
  const digests = likely.map((one) => identityDigest(consumer, one));
  const kept = (await ifAllowed(historyOfMessages(store, digests))) ?? [];
  const known = [
    ...((await ifAllowed(knownDigests(store, digests))) ?? []),
    ...kept.map(({ row }) => row.digest),
  ];
  return likely.find((_, at) => known.includes(digests[at]!));
}

/** The identity to erase. It differs from the given one only if the consumer's module says that it decodes. Unusual encodings need a scan. */
export async function declaredIdentity(
  store: StoreCore,
  consumer: string,
  given: Identity,
): Promise<Identity> {
  const found = decodes(store, consumer, "declared") ? await byDigest(store, consumer, given) : given;
  if (found !== undefined) return found;
  const filter = { consumer, tenant: given.tenant, producer: given.producer };
  const name =
    (await findNames(store, given.id, filter))[0] ??
    (await ifAllowed(historyNames(store, given.id, filter)))?.[0];
  return name === undefined ? given : { tenant: name.tenant, producer: name.producer, id: name.id };
}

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
  const consumers = new Set<string>();
  for (const identity of usualForms(given))
    for (const consumer of await keptBy(store, identity))
      if (decodes(store, consumer, "possible")) consumers.add(consumer);
  return [...consumers].sort();
}
