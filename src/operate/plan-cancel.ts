import { invalidOption } from "../errors.ts";
import { showList, showValue } from "../util/show-value.ts";
import type { FoundEffect } from "../store/effects/cancel-many.ts";
import type { Unsearched } from "../store/history/search-history.ts";
import type { RowPlace } from "../store/queue/scan-waiting.ts";
import {
  checkWaitingSearch,
  eachMatch,
  placeOf,
  readPreviewed,
  waitingGaps,
  type PreviewedRow,
  type Reader,
  type WaitingSearch,
} from "./search-waiting.ts";
import { shownItem, type ShownSet } from "./shown-set.ts";

/** Which waiting effects to cancel. Everything that is given must match. */
export interface CancelSearch extends Omit<WaitingSearch, "consumer" | "route" | "destination"> {
  /** Where the effects go. */
  readonly destination: string;
}

/** What a cancellation by a filter has found. */
export interface CancelPreview {
  /** How many waiting effects match. */
  readonly matched: number;
  /** The first 10 of them. */
  readonly examples: readonly PreviewedRow[];
  /** How many more match in quarantine. They are not cancelled. */
  readonly quarantined: number;
  /** How many payloads could not be searched for the text. These effects are not cancelled. */
  readonly unsearched: Unsearched;
  /** Sentences on matches that you may not mean, such as "Fernando" for the text "NaN". These effects are cancelled too. */
  readonly warnings: readonly string[];
}

/** The result of the search, before anything is cancelled. */
export interface CancelPlan {
  readonly search: CancelSearch;
  readonly preview: CancelPreview;
  /** For each transaction, its `FoundEffect`s as JSON. That takes about 80 bytes for each effect. */
  readonly parts: readonly string[];
  /** Those of them that may be cancelled. */
  readonly shown: ShownSet;
  /** If true, more may match. */
  readonly timedOut: boolean;
}

/** A cancellation may use a subtransaction. More than 64 in one transaction would slow all other sessions. */
const partSize = 50;
const partBytes = 4_000_000;

/** Finds the effects to cancel, and changes nothing. Beyond `atMost` it only counts, so such a plan must not be carried out. */
export async function planCancel(
  reader: Reader,
  search: CancelSearch,
  { atMost = Infinity, withinMs }: { readonly atMost?: number | undefined; readonly withinMs?: number },
): Promise<CancelPlan> {
  checkWaitingSearch(search);
  if (!search.destination) throw invalidOption("Name the destination whose effects you want to cancel.");
  const inexact = { count: 0, ids: [] as string[] };
  const producers = new Set<string>();
  const counts = { matched: 0, quarantined: 0 };
  const [first, parts, part] = [[] as RowPlace[], [] as string[], [] as FoundEffect[]];
  const shown = new Set<bigint>();
  let bytes = 0;
  const { unsearched, timedOut } = await eachMatch(reader, search, {
    quarantined: true,
    withinMs,
    onInexact({ isQuarantined, messageId }) {
      if (!isQuarantined && ++inexact.count <= 3) inexact.ids.push(messageId);
    },
    onMatch(row) {
      counts[row.isQuarantined ? "quarantined" : "matched"]++;
      if (row.isQuarantined) return;
      producers.add(row.producer);
      if (first.length < 10) first.push(placeOf(row));
      if (counts.matched > atMost) return;
      bytes = (part.length === 0 ? 0 : bytes) + row.payloadBytes;
      part.push([row.position, row.digest, row.messageId, row.revision ?? null]);
      shown.add(shownItem(row.position, row.revision));
      if (part.length === partSize || bytes > partBytes) parts.push(JSON.stringify(part.splice(0)));
    },
  });
  if (part.length > 0) parts.push(JSON.stringify(part));
  const warnings = [
    inexact.count > 0 &&
      `Matches that have the text only in another case, encoded, or in a header: ${inexact.count.toLocaleString("en-US")}, such as ${quoted(inexact.ids)}. They will be cancelled too. If you do not mean them, give a longer text.`,
    producers.size > 1 &&
      `Several producers have requested the matches: ${quoted([...producers])}. The effects of all of them will be cancelled. If you mean only one, filter by that producer.`,
  ].filter((warning) => warning !== false);
  const preview = { ...counts, examples: await readPreviewed(reader, first), unsearched, warnings };
  return { search, preview, parts, shown, timedOut };
}

/** What a preview shows if only the destination is given. */
export const noFilterText = "none, so every waiting effect matches";

const quoted = (names: readonly string[]): string => showList(names.map((name) => showValue(name, 200)));

/** Sentences on the effects that may be meant too, and are not cancelled. */
export function cancelGaps({ quarantined, unsearched }: CancelPreview): readonly string[] {
  const gaps = waitingGaps({ unsearched }).map((gap) => `${gap} These effects are not cancelled.`);
  const text = `Effects in quarantine that match too: ${quarantined.toLocaleString("en-US")}. They stay there until someone retries or discards them.`;
  return quarantined === 0 ? gaps : [...gaps, text];
}
