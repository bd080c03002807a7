import { mostFound, type TraceName } from "../store/explain/find-traces.ts";
import { likelyStored, openEntriesOf } from "../store/explain/search.ts";
import type { Unsearched } from "../store/history/search-history.ts";
import { readRouteNames } from "../store/queue/route-names.ts";
import { readStored, scanWaiting, type RowPlace, type ScannedRow } from "../store/queue/scan-waiting.ts";
import { textSieve } from "../store/text-sieve.ts";
import { visibleUnder } from "./show-history.ts";
import { placeOf, textJudge, type Reader } from "./search-waiting.ts";
import type { Labels } from "./effect-name.ts";

/** A message or an effect that waits or has failed. Without a readable id, only its `entry` names it. */
interface StoredPlace extends Partial<TraceName>, Labels {
  readonly route?: string | undefined;
  readonly entry: string | undefined;
}

/** What a search of the queues and the quarantine has found, and what it has left out. */
export interface StoredFindings {
  /** Newest first, at most 50. */
  readonly places: readonly StoredPlace[];
  readonly unsearched: Unsearched;
  readonly timedOut: boolean;
}

/** Searches what waits or is in quarantine for about `withinMs`: first the newest rows, and then all others from the oldest on. */
export async function findStored(reader: Reader, text: string, withinMs = 1_000): Promise<StoredFindings> {
  const { store } = reader;
  const judge = text.trim() === "" ? undefined : textJudge(reader, text);
  const sieve = judge && textSieve(text, visibleUnder(reader.redaction));
  const unsearched = { keyMissing: 0, damaged: 0, redacted: 0, notText: 0 };
  const found: RowPlace[] = [];

  async function look(row: ScannedRow): Promise<void> {
    const verdict = (await judge?.(row)) ?? ([row.messageId, row.key].includes(text) ? "found" : "absent");
    if (verdict === "found") found.push(placeOf(row));
    else if (verdict !== "absent") unsearched[verdict]++;
  }

  async function isDoneInTime(): Promise<boolean> {
    const likely = await likelyStored(store, text);
    const deadline = performance.now() + withinMs;
    // However busy the database is, the plain matches are read.
    const sure = new Set(likely.slice(0, mostFound).filter(({ payloadBytes }) => payloadBytes <= 16_384));
    for await (const row of readStored(store, [...sure])) await look(row);
    const others = likely.filter((one) => !sure.has(one));
    for await (const row of readStored(store, others)) {
      if (performance.now() > deadline) return false;
      await look(row);
    }
    const seen = new Set(likely.map(({ position }) => position));
    for await (const { rows, next } of scanWaiting(store, {}, { quarantined: true, sieve })) {
      if (found.length >= mostFound) break;
      for (const row of rows) if (!seen.has(row.position)) await look(row);
      if (next !== undefined && performance.now() > deadline) return false;
    }
    return true;
  }

  const timedOut = !(await isDoneInTime());
  const newest = found.sort((a, b) => Number(BigInt(b.position) - BigInt(a.position))).slice(0, mostFound);
  const [entries, routes] = [await openEntriesOf(store, newest), await readRouteNames(store)];
  const read = new Map<string, StoredPlace>();
  for await (const row of readStored(store, newest)) {
    const { position, consumer, destination, tenant, producer, messageId: id, source = "", type, key } = row;
    const route = routes.of({ consumer, source });
    const labels = destination !== undefined && (type ?? key) !== undefined && { type, key };
    const place = { consumer, destination, tenant, producer, id, entry: entries.get(position) };
    read.set(position, { ...place, ...(route !== undefined && { route }), ...labels });
  }
  const places = newest.flatMap(({ position }) => read.get(position) ?? []);
  return { places, unsearched, timedOut };
}
