import { mostFound, type TraceName } from "../store/explain/find-traces.ts";
import { likelyStored, openEntriesOf } from "../store/explain/search.ts";
import type { Unsearched, Verdict } from "../store/history/search-history.ts";
import { readRouteNames } from "../store/queue/route-names.ts";
import { readStored, scanWaiting, type StoredRow } from "../store/queue/scan-waiting.ts";
import { textJudge, type Reader } from "./search-waiting.ts";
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
  const byName = (row: StoredRow): Promise<Verdict> =>
    Promise.resolve(row.messageId === text || row.key === text ? "found" : "absent");
  const judge = text.trim() === "" ? byName : textJudge(reader, text);
  const routes = await readRouteNames(store);
  const unsearched = { keyMissing: 0, damaged: 0, redacted: 0, notText: 0 };
  const found: (Omit<StoredPlace, "entry"> & { readonly position: string })[] = [];

  async function look(row: StoredRow): Promise<void> {
    const verdict = await judge(row);
    if (verdict === "absent") return;
    if (verdict !== "found") return void unsearched[verdict]++;
    const { position, consumer, destination, tenant, producer, messageId: id, source = "" } = row;
    const route = routes.of({ consumer, source });
    found.push({
      position,
      consumer,
      destination,
      tenant,
      producer,
      id,
      ...(route !== undefined && { route }),
      ...(destination !== undefined &&
        (row.type ?? row.key) !== undefined && { type: row.type, key: row.key }),
    });
  }

  async function isDoneInTime(): Promise<boolean> {
    const likely = await likelyStored(store, text);
    const deadline = performance.now() + withinMs;
    // However busy the database is, the plain matches are read.
    const sure = new Set(likely.slice(0, mostFound).filter(({ payloadBytes }) => payloadBytes <= 16_384));
    for await (const row of readStored(store, [...sure])) await look(row);
    for await (const row of readStored(
      store,
      likely.filter((one) => !sure.has(one)),
    )) {
      if (performance.now() > deadline) return false;
      await look(row);
    }
    const seen = new Set(likely.map(({ position }) => position));
    for await (const { rows, next } of scanWaiting(store, {}, { quarantined: true })) {
      if (found.length >= mostFound) break;
      for (const row of rows) if (!seen.has(row.position)) await look(row);
      if (next !== undefined && performance.now() > deadline) return false;
    }
    return true;
  }

  const timedOut = !(await isDoneInTime());
  const newest = found.sort((a, b) => Number(BigInt(b.position) - BigInt(a.position))).slice(0, mostFound);
  const entries = await openEntriesOf(store, newest);
  const places = newest.map(({ position, ...place }) => ({ ...place, entry: entries.get(position) }));
  return { places, unsearched, timedOut };
}
