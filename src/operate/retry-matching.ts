import type { StoreCore } from "../store/connection.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import { retryNow, type WaitingFilter } from "../store/queue/list-waiting.ts";
import { checkWaitingSearch, searchWaiting, type Reader, type WaitingSearch } from "./search-waiting.ts";

/** Lets all scheduled messages and effects that match run now, and resolves with how many. */
export async function retryAll(store: StoreCore, filter: WaitingFilter, decider: Decider): Promise<number> {
  let total = 0;
  for (let moved; (moved = await retryNow(store, filter, decider)) > 0;) total += moved;
  return total;
}

/** `Admin.retryNow`. */
export async function retryMatching(
  reader: Reader,
  search: WaitingSearch,
  decider: Decider,
): Promise<number> {
  checkWaitingSearch(search);
  const { text: typed, since, until, ...filter } = search;
  const text = typed || undefined;
  // The text may be personal data.
  const foundBy = { since, until, byText: text === undefined ? undefined : true };
  if ((text ?? since ?? until) === undefined) return retryAll(reader.store, filter, decider);
  let total = 0;
  let after: string | undefined;
  do {
    const page = await searchWaiting(reader, {
      ...filter,
      text,
      since,
      until,
      state: "scheduled",
      after,
      limit: 1_000,
    });
    const among = page.rows.map(({ position }) => position);
    if (among.length > 0) total += await retryNow(reader.store, { ...filter, among, foundBy }, decider);
    after = page.next;
  } while (after !== undefined);
  return total;
}
