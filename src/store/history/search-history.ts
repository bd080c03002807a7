import { textSearch } from "../../message/text-search.ts";
import type { StoreCore } from "../connection.ts";
import type { Body } from "../sealer.ts";
import { textSieve, type Visible } from "../text-sieve.ts";
import { cursorParts, scanHistory, type HistoryFilter, type ScanOptions } from "./find-history.ts";
import type { HistoryEntry, HistoryRow, Unreadable } from "./history-row.ts";
import type { HistoryOutcome } from "./keep.ts";
import { hasIdOrKey } from "../decoded-values.ts";

/** How many messages could not be searched for a text, for each reason. */
export interface Unsearched {
  /** They are encrypted with a key that this process lacks. */
  readonly keyMissing: number;
  /** They do not decrypt with their key. */
  readonly damaged: number;
  /** Their payloads are hidden as a whole, because the redacted parts cannot be found in them, or another consumer owns them. */
  readonly redacted: number;
  /** Their payloads are not UTF-8, or have a part that cannot be read, such as gzip in Base64. */
  readonly notText: number;
}

/** What a list of the history has found, and how far it has looked. */
export interface HistoryPage<Outcome = HistoryOutcome> {
  /** The messages that match. */
  readonly rows: readonly HistoryRow<Outcome>[];
  /** Give it as `after` to continue. `undefined`: the list has reached the end of the history. */
  readonly next: string | undefined;
  /** Set if the time ran out before the page was full: the time in the history up to which the list has looked. */
  readonly stoppedAt: Date | undefined;
  /** How many messages were searched for the text. 0 without a text. */
  readonly searched: number;
  /** How many more could not be searched, or not for certain. */
  readonly unsearched: Unsearched;
}

export interface SearchOptions extends Pick<ScanOptions, "order" | "after" | "withEffects"> {
  /** The most rows to return. Default: all. */
  readonly limit?: number | undefined;
  /** How long to look, in milliseconds. Default: it reads to the end. */
  readonly withinMs?: number | undefined;
  /** What the reader may see of a body. Only that is searched. Default: all of it. */
  readonly visible?: Visible | undefined;
}

/** Whether a body has a text, or why that is unknown. */
export type Verdict = "found" | "absent" | keyof Unsearched;

/** Searches the visible part of a body. */
export function judgeBody(
  body: Body | Unreadable,
  search: ReturnType<typeof textSearch>,
  visible: (body: Body) => ReturnType<Visible>,
): Verdict {
  if (body === "gone") return "absent";
  if (typeof body === "string") return body === "damaged" ? body : "keyMissing";
  const shown = visible(body);
  const result = search(shown);
  if (result === "not-text") return "notText";
  return result === "absent" && shown.hidden === true ? "redacted" : result;
}

/** The rows that match. A `text` matches an id or a key that equals it, and a body in which `textSearch` finds it. */
export async function searchHistory<Outcome extends string = HistoryOutcome>(
  store: StoreCore,
  { text, ...filter }: HistoryFilter<NoInfer<Outcome>> & { readonly text?: string | undefined },
  { limit = Infinity, withinMs = Infinity, visible = (body) => body, ...scan }: SearchOptions = {},
): Promise<HistoryPage<Outcome>> {
  const deadline = performance.now() + withinMs;
  const search = text === undefined ? undefined : textSearch(text);
  const rows: HistoryRow<Outcome>[] = [];
  const unsearched = { keyMissing: 0, damaged: 0, redacted: 0, notText: 0 };
  let searched = 0;
  const page = (next?: string, stoppedAt?: Date): HistoryPage<Outcome> => ({
    rows,
    next,
    stoppedAt,
    searched,
    unsearched,
  });

  async function judge(entry: HistoryEntry<Outcome>): Promise<Verdict> {
    if (search === undefined || hasIdOrKey(store, entry.row, text!)) return "found";
    return judgeBody(await entry.open(), search, (body) => visible(body, entry.row));
  }

  const sieve = text === undefined ? undefined : textSieve(text, visible);
  const steps = scanHistory<Outcome>(store, filter, { ...scan, bodies: search !== undefined, sieve });
  for await (const { entries, next, passed } of steps) {
    for (const entry of entries) {
      const { row } = entry;
      const verdict = await judge(entry);
      if (verdict !== "found" && verdict !== "absent") unsearched[verdict]++;
      else if (search !== undefined) searched++;
      if (verdict === "found") rows.push(row);
      if (next === undefined && entry === entries.at(-1)) break;
      const isFull = rows.length >= limit;
      // Long payloads are read one by one, so a step of a search can be slow.
      if (!isFull && (search === undefined || performance.now() <= deadline)) continue;
      searched += passed(entry);
      return page(row.cursor, isFull ? undefined : row.handledAt);
    }
    searched += passed();
    if (next !== undefined && performance.now() > deadline) return page(next, new Date(cursorParts(next)[0]));
  }
  return page();
}
