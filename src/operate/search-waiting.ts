import { textSearch } from "../message/text-search.ts";
import { aText, aWholeNumber, checkOptions, mustBe, type OptionRules } from "../util/options/option-rules.ts";
import type { StoreCore } from "../store/connection.ts";
import { judgeBody, type Unsearched, type Verdict } from "../store/history/search-history.ts";
import { openWaiting, type WaitingRow } from "../store/queue/list-waiting.ts";
import {
  openStored,
  readStored,
  scanWaiting,
  type RowPlace,
  type ScannedRow,
  type ScanOptions,
  type StoredRow,
  type WaitingRange,
} from "../store/queue/scan-waiting.ts";
import { isRowId } from "../store/safe-text.ts";
import { textSieve } from "../store/text-sieve.ts";
import { aSearchTime, timeFields, waitingFields } from "./admin-fields.ts";
import type { Redaction } from "./redact.ts";
import { historyGaps, visibleUnder } from "./show-history.ts";
import { showPayload } from "./shown-body.ts";
import { hasIdOrKey } from "../store/decoded-values.ts";

/** Which waiting messages and effects to search for. Everything that is given must match. */
export interface WaitingSearch extends WaitingRange {
  /** A part of the payload or of a header's value, in upper or lower case, or a whole id or key. Redacted parts are not searched. */
  readonly text?: string | undefined;
}

/** A search, and the page of it to return. */
export interface WaitingSearchOptions extends WaitingSearch {
  /** Continue at the `next` of an earlier page. */
  readonly after?: string | undefined;
  /** The most rows to return. Default 100, at most 1,000. */
  readonly limit?: number | undefined;
  /** How long to look, in milliseconds. Default 5,000. With `Infinity`, the search ends only when the page is full or it has read everything. */
  readonly withinMs?: number | undefined;
}

/** A waiting message or effect, with the beginning of its payload. */
export interface PreviewedRow extends WaitingRow {
  /** Up to 200 characters of the redacted payload, or a note such as `(binary)`. `undefined` if there is no payload. */
  readonly preview: string | undefined;
}

/** What a search of the waiting messages and effects has found, and how far it has looked. */
export interface WaitingPage {
  /** The messages and effects that match, oldest first. */
  readonly rows: readonly PreviewedRow[];
  /** Give it as `after` to continue. `undefined`: the search has reached the end. */
  readonly next: string | undefined;
  /** Whether the time ran out before the page was full. */
  readonly timedOut: boolean;
  /** How many payloads could not be searched for the text, or not for certain. */
  readonly unsearched: Unsearched;
}

/** A store, and what its reader must not see. */
export interface Reader {
  readonly store: StoreCore;
  readonly redaction: Redaction;
}

/** The fields of a `WaitingSearch`. */
export const searchFields: OptionRules<WaitingSearch> = { ...waitingFields, ...timeFields, text: aText };

/** Throws `invalid-option` for a field that does not exist or has a wrong value, because the search would match more than was meant. */
export const checkWaitingSearch = (search: WaitingSearch): void =>
  checkOptions("filter.", search, searchFields);

/**
 * Returns a function that looks for a text in what the reader may see of a row.
 * `onInexact` gets each row that is found although its payload does not have the text letter for letter.
 */
export function textJudge(
  { store, redaction }: Reader,
  text: string,
  onInexact?: (row: ScannedRow) => void,
): (row: ScannedRow) => Promise<Verdict> {
  const search = textSearch(text);
  const visible = visibleUnder(redaction);
  return async (row) => {
    if (hasIdOrKey(store, row, text)) return "found";
    const searchRow: typeof search = (shown) => {
      const result = search(shown);
      if (onInexact && result === "found" && !Buffer.from(shown.payload ?? "").includes(text)) onInexact(row);
      return result;
    };
    return judgeBody(await openStored(store, row), searchRow, (body) => visible(body, row));
  };
}

interface MatchOptions extends Omit<ScanOptions, "sieve"> {
  readonly withinMs?: number | undefined;
  readonly onInexact?: (row: ScannedRow) => void;
  /** Gets each match. If it returns true, the search ends there. */
  readonly onMatch: (row: ScannedRow) => unknown;
}

/** Scans for the rows that match, and resolves with how far it has looked. */
export async function eachMatch(
  reader: Reader,
  { text, ...filter }: WaitingSearch,
  { withinMs = Infinity, onInexact, onMatch, ...scan }: MatchOptions,
): Promise<Omit<WaitingPage, "rows">> {
  const deadline = performance.now() + withinMs;
  const judge = text === undefined ? undefined : textJudge(reader, text, onInexact);
  const sieve = text === undefined ? undefined : textSieve(text, visibleUnder(reader.redaction));
  const unsearched = { keyMissing: 0, damaged: 0, redacted: 0, notText: 0 };
  for await (const { rows, next } of scanWaiting(reader.store, filter, { ...scan, sieve })) {
    for (const row of rows) {
      const verdict = judge ? await judge(row) : "found";
      if (verdict !== "found" && verdict !== "absent") unsearched[verdict]++;
      if (verdict === "found" && onMatch(row) === true)
        return { next: row === rows.at(-1) ? next : row.position, timedOut: false, unsearched };
    }
    if (next !== undefined && performance.now() > deadline) return { next, timedOut: true, unsearched };
  }
  return { next: undefined, timedOut: false, unsearched };
}

/** A page of the waiting messages and effects that match. It only reads, and also searches bundles and encrypted payloads. */
export async function searchWaiting(reader: Reader, options: WaitingSearchOptions): Promise<WaitingPage> {
  checkOptions("filter.", options, {
    ...searchFields,
    after: mustBe("a position", (value) => isRowId(String(value))),
    limit: aWholeNumber(1, 1_000),
    withinMs: aSearchTime,
  });
  const { after, limit = 100, withinMs = 5_000, ...search } = options;
  const found: RowPlace[] = [];
  const onMatch = (row: ScannedRow): boolean => found.push(placeOf(row)) === limit;
  const end = await eachMatch(reader, search, { after, withinMs, onMatch });
  return { rows: await readPreviewed(reader, found), ...end };
}

/** Keeps only what `readPreviewed` needs, so that the body can be freed. */
export const placeOf = ({ position, payloadBytes }: RowPlace): RowPlace => ({ position, payloadBytes });

/** Reads rows with their previews. It leaves out those that no longer wait. */
export async function readPreviewed(
  reader: Reader,
  places: readonly RowPlace[],
): Promise<readonly PreviewedRow[]> {
  const rows = new Map<string, PreviewedRow>();
  for await (const stored of readStored(reader.store, places)) {
    const {
      digest: _digest,
      isQuarantined,
      revision: _revision,
      headers: _headers,
      payloadHex: _hex,
      keyId: _key,
      ...row
    } = stored;
    if (!isQuarantined) rows.set(row.position, { ...row, preview: await previewOf(reader, stored) });
  }
  return openWaiting(
    reader.store,
    places.flatMap(({ position }) => rows.get(position) ?? []),
  );
}

/** Adds previews to the rows of a list. */
export async function withPreviews(
  reader: Reader,
  rows: readonly WaitingRow[],
): Promise<readonly PreviewedRow[]> {
  const previews = new Map((await readPreviewed(reader, rows)).map((row) => [row.position, row.preview]));
  return rows.map((row) => ({ ...row, preview: previews.get(row.position) }));
}

async function previewOf({ store, redaction }: Reader, row: StoredRow): Promise<string | undefined> {
  const body = await openStored(store, row);
  if (typeof body === "string") return body === "damaged" ? "(does not decrypt)" : "(encrypted)";
  const shown = showPayload(redaction.of(row), body.payload);
  if (shown.kind !== "text") return { none: undefined, bytes: "(binary)", hidden: "(hidden)" }[shown.kind];
  // Joining makes a copy. A slice would keep the whole payload in memory.
  const characters = Array.from(shown.text.slice(0, 2_000).replace(/\s+/g, " "));
  return characters.length > 200 ? `${characters.slice(0, 199).join("")}…` : characters.join("");
}

/** Sentences on what a search has not looked at. */
export const waitingGaps = ({
  unsearched,
  timedOut,
}: {
  readonly unsearched: Unsearched;
  readonly timedOut?: boolean;
}): readonly string[] => [
  ...(timedOut ? ["The time ran out. Newer messages and effects were not searched."] : []),
  ...historyGaps({ rows: [], next: undefined, stoppedAt: undefined, searched: 0, unsearched }),
];
