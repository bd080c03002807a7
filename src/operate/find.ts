import { identityDigest } from "../message/identity.ts";
import { mostFound } from "../store/explain/find-traces.ts";
import { knownDigests, recentProducers } from "../store/explain/search.ts";
import { historyOfMessages, historySources } from "../store/history/find-history.ts";
import type { HistoryRow } from "../store/history/history-row.ts";
import { searchHistory, type HistoryPage } from "../store/history/search-history.ts";
import { queueOf, type QueueFilter } from "../store/queue/queue-name.ts";
import { queueStatus } from "../store/queue/queue-status.ts";
import type { Store } from "../store/store.ts";
import type { Redaction } from "./redact.ts";
import {
  ifAllowed,
  nameOfRow,
  visibleUnder,
  type AnyOutcome,
  type HistoryListOptions,
} from "./show-history.ts";
import { findStored, type StoredFindings } from "./find-stored.ts";
import { destinationHistories, type EffectHistoryOutcome } from "../store/history/destination-history.ts";
import { decodes } from "../store/decoded-values.ts";

/** A message or an effect that was found. */
export interface Found extends QueueFilter {
  /** The route of a message that is stored, or in the history. Missing unless its consumer is declared. */
  readonly route?: string | undefined;
  /** The tenant, or `""` for none. */
  readonly tenant?: string | undefined;
  /** Who produced it. */
  readonly producer?: string | undefined;
  /** `undefined`, like the producer: none could be read. */
  readonly id?: string | undefined;
  /** Its entry in quarantine, if it needs a decision. */
  readonly entry?: string | undefined;
  /** What its route did with it, if it is in the history. */
  readonly outcome?: HistoryRow["outcome"] | undefined;
  /** How an effect has ended, if it is in the history of its destination. */
  readonly effectOutcome?: EffectHistoryOutcome | undefined;
  /** The type of an effect, if that is still known. */
  readonly type?: string | undefined;
  /** The key of an effect, if that is still known. */
  readonly key?: string | undefined;
}

/** What a search has found, and how far it has looked for the text in the history. `undefined`: the role may not read the history. */
export interface Findings {
  readonly found: readonly Found[];
  readonly stored: StoredFindings;
  readonly history: HistoryPage<AnyOutcome> | undefined;
}

const mostNames = 10_000;

/**
 * Finds messages and effects without reading whole tables: by an id, if its producer was active in the last six hours, and by a text in the id,
 * the key or the payload of what is stored. It looks for the text for one second in the queues and the quarantine, and for another in the history.
 * Redacted parts are not searched. To search everything for an id, use `explain`.
 */
export async function find(store: Store, redaction: Redaction, text: string): Promise<Findings> {
  const sources = await ifAllowed(historySources(store));
  const active = (await queueStatus(store, 1)).map(({ consumer, destination }) => ({
    consumer,
    destination,
  }));
  const idle = [...new Set(sources?.map(({ consumer }) => consumer))].filter(
    (name) => !active.some(({ consumer }) => consumer === name),
  );
  const histories = (await ifAllowed(destinationHistories(store))) ?? [];
  const queues = [
    ...active,
    ...histories.map(({ destination }) => ({ consumer: undefined, destination })),
    ...idle.map((consumer) => ({ consumer, destination: undefined })),
  ];
  const consumers = [...queues, ...histories].flatMap(({ consumer }) => consumer ?? []);
  const producers = [...new Set([...(await recentProducers(store)), ...consumers])];
  const names = queues.flatMap((queue) =>
    producers.map((producer) => ({ ...queue, tenant: "", producer, id: text })),
  );
  const quoted = names
    .filter(({ consumer }) => consumer !== undefined && decodes(store, consumer, "possible"))
    .map((name) => ({ ...name, id: JSON.stringify(text) }));
  const byDigest = new Map(
    [...names, ...quoted].slice(0, mostNames).map((name) => [identityDigest(queueOf(name)!, name), name]),
  );
  const known = await knownDigests(store, [...byDigest.keys()]);
  const found: Found[] = known.map((digest) => byDigest.get(digest)!);
  const stored = await findStored({ store, redaction }, text);
  for (const place of stored.places) {
    const at = found.findIndex((one) => isSame(one, place));
    if (at >= 0) found[at] = place;
    else found.push(place);
  }
  if (sources === undefined) return { found, stored, history: undefined };
  const isBlank = text.trim() === "";
  const list = (filter: HistoryListOptions): Promise<HistoryPage<AnyOutcome>> =>
    searchHistory<AnyOutcome>(store, filter, {
      visible: visibleUnder(redaction),
      withEffects: true,
      limit: mostFound,
      withinMs: 1_000,
    });
  const history = await list(isBlank ? { key: text } : { text });
  const byId =
    sources.length + histories.length === 0 ? [] : await historyOfMessages(store, [...byDigest.keys()]);
  const byKey = await list({ key: text });
  for (const place of [...byId.map(({ row }) => row), ...byKey.rows, ...history.rows].map(placeOf)) {
    const at = found.findIndex((one) => isSame(one, place));
    if (at >= 0) found[at] = { ...place, ...found[at] };
    else found.push(place);
  }
  return { found, stored, history };
}

const isSame = (one: Found, other: Found): boolean =>
  one.id !== undefined &&
  one.id === other.id &&
  queueOf(one) === queueOf(other) &&
  one.tenant === other.tenant &&
  one.producer === other.producer;

function placeOf(row: HistoryRow<AnyOutcome>): Found {
  const { route, outcome, type, key } = row;
  return outcome === "applied" || outcome === "ignored"
    ? { ...nameOfRow(row), route, outcome }
    : { ...nameOfRow(row), effectOutcome: outcome, type, key };
}
