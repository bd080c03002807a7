// Where a replay looks up what the original consumers have applied and decided.
import { notesOf } from "../../message/create-message.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Message } from "../../message/message.ts";
import { hasPayload } from "../../message/same-payload.ts";
import type { StoreCore } from "../../store/connection.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import {
  findDecided,
  findDecidedDeliveries,
  lineageOf,
  type Decided,
  type DecidedDelivery,
} from "../../store/replay/find-decisions.ts";
import { findRecordsOf, otherIdentities, type LedgerRecord } from "../../store/replay/find-records.ts";
import type { ReplayTarget } from "./policy.ts";

/** A schema that may hold decisions of a consumer, and the consumer's names there. */
export interface Place {
  readonly store: StoreCore;
  readonly names: readonly string[];
}

/** A consumer whose decisions hold in a replay. */
export interface Original {
  /** Its name, and its former names. */
  readonly names: readonly string[];
  readonly places: readonly Place[];
  readonly unreadable: readonly DecidedDelivery[];
}

/** The original consumer, the one that it was replayed from, and so on. Only the earlier version knows what a later one has left out. */
export async function originalsOf(
  store: StoreCore,
  { of }: ReplayTarget,
  home: StoreCore | undefined,
): Promise<readonly Original[]> {
  const originals: Original[] = [];
  for (const names of of === undefined ? [] : await lineageOf(store, of, home)) {
    const places = placesOf(store, names, home);
    const deliveries = await Promise.all(
      places.map((place) => findDecidedDeliveries(place.store, place.names)),
    );
    originals.push({ names, places, unreadable: deliveries.flat() });
  }
  return originals;
}

/** `home` has decided about unreadable deliveries, and about messages that came while their schema was missing or away. */
export const placesOf = (
  store: StoreCore,
  names: readonly string[],
  home: StoreCore | undefined,
): readonly Place[] => [
  { store, names },
  ...(home ? [{ store: home, names: names.flatMap((name) => [name, detourName(name, store.schema)]) }] : []),
];

/**
 * What a consumer has of each message. The handler of a renamed consumer skips a message that its former name has stored, so that record
 * counts.
 */
export async function recordsOf(
  store: StoreCore,
  [consumer, ...formers]: readonly string[],
  messages: readonly Message[],
): Promise<readonly (LedgerRecord | undefined)[]> {
  let records = await findRecordsOf(store, { consumer: consumer! }, messages);
  for (const former of formers) {
    const older = await findRecordsOf(store, { consumer: former }, messages);
    records = records.map((own, i) =>
      older[i] !== undefined && (!older[i].applied || older[i].payloads.length > 1) ? older[i] : own,
    );
  }
  return records;
}

/** The messages that none of these consumers knows with that id and payload. */
export async function unknownTo(
  store: StoreCore,
  consumers: readonly string[],
  messages: readonly Message[],
): Promise<readonly Message[]> {
  if (messages.length === 0) return [];
  const records = await Promise.all(
    consumers.map((consumer) => findRecordsOf(store, { consumer }, messages)),
  );
  return messages.filter(
    (message, i) =>
      !consumers.includes(notesOf(message)?.history?.consumer ?? "") &&
      !records.some((ofName) => ofName[i]?.payloads.some((one) => hasPayload(message, one))),
  );
}

/** For each message, what was decided under each of its identities. */
export async function decidedIn(
  { store, names }: Place,
  messages: readonly Message[],
): Promise<readonly (readonly Decided[])[]> {
  const others = await Promise.all(names.map((name) => otherIdentities(store, name, messages)));
  const digests = messages.flatMap((message, i) =>
    names.flatMap((name, n) => [message, others[n]![i]!].map((identity) => identityDigest(name, identity))),
  );
  const decided = await findDecided(store, digests);
  const each = 2 * names.length;
  return messages.map((_, i) => decided.slice(each * i, each * (i + 1)));
}
