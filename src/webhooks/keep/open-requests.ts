// The order of a key's requests, until each has begun or is stored.
import type { OpenRequest } from "../../inbox/stored-webhooks/open-request.ts";
import type { ReservedPlace } from "../../store/queue/reserved-place.ts";
import type { OverdueSignal } from "./overdue-signal.ts";

/** A request that has no answer yet. */
export interface Open {
  readonly overdue: OverdueSignal;
  /** The open requests of each of its keys, in order. */
  readonly lines: readonly Set<Open>[];
  /** Whether it is to be stored, because another webhook of its key is. */
  isBehind: boolean;
  /** See `WebhookLine`. */
  readonly request: OpenRequest | undefined;
  /** The open request that its sender repeats with this one. Either may be stored first, so they share a place. */
  readonly original: OpenRequest | undefined;
  /** Whether it has its place in the order of its keys: its handler has begun, it is being stored, or it has its outcome. */
  hasPlace: boolean;
  /** Later requests that wait for that. */
  readonly onPlace: (() => void)[];
}

/** Ends the wait of all requests that share a key with this one, the oldest first, so that they are stored in that order. */
export function endWaits(open: Open): void {
  if (open.isBehind) return;
  for (const other of [...open.lines.flatMap((line) => [...line]), open]) {
    other.isBehind = true;
    other.overdue.abort();
  }
}

/** The place of the last request with this one's key whose handler has begun. */
export function placeAhead({ lines }: Open): ReservedPlace | undefined {
  if (lines.length !== 1) return undefined;
  return [...lines[0]!].findLast(({ request }) => request?.place !== undefined)?.request!.place;
}

/** The earlier requests with a key of this one that have no place yet. It would overtake them if it were stored now. */
export function earlierWithoutPlace(open: Open): readonly Open[] {
  return open.lines.flatMap((line) => {
    const all = [...line];
    return all.slice(0, all.indexOf(open)).filter(({ hasPlace }) => !hasPlace);
  });
}

/** Resolves when a request without a place has got one. */
export const untilPlace = ({ onPlace }: Open): Promise<void> =>
  new Promise((resolve) => onPlace.push(resolve));

/** Lets later requests be stored. May be called twice. */
export function takePlace(open: Open): void {
  open.hasPlace = true;
  for (const resolve of open.onPlace.splice(0)) resolve();
}
