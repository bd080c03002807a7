import { causes, codeOf } from "../errors.ts";
import type { TakenMessage } from "../store/queue/take.ts";

/** What the limit knows of a message that a worker has taken. */
export type Retry = Pick<
  TakenMessage,
  "position" | "digest" | "tenant" | "type" | "lastCode" | "attempts" | "deferrals"
>;

/** How a retry has ended. `outside`: it has failed without using an attempt. `own`: it has used one. */
export interface RetryRun {
  readonly end: "applied" | "outside" | "own";
  readonly tookMs: number;
  /** Whether other messages were waiting for a lane by then. */
  readonly wasInTheWay: boolean;
}

/** Retries that were put back, and should be due again now. */
export interface Recall {
  /** The code of their last failure. */
  readonly code: string;
  readonly positions: readonly string[];
}

interface PutBack {
  readonly failures: number;
  /** When it is due without a recall. */
  readonly dueAt: number;
}

interface Room {
  /** How many retries may be in hand, besides probes. */
  room: number;
  inHand: number;
}

/** One tenant's part of a group. */
interface Share extends Room {
  /** The retries that were put back, by position, the one that has waited longest first. */
  readonly putBack: Map<string, PutBack>;
  /** How many probes it was given since its last success. */
  probes: number;
  appliedAt: number;
}

/** The retries of messages with one type and one kind of failure. They may all call one service, or each tenant its own. */
interface Group extends Room {
  readonly code: string;
  readonly shares: Map<string, Share>;
  /** The shares with retries that were put back. The one whose turn it is comes first. */
  readonly waiting: Set<Share>;
  probes: number;
}

/** A group with this much room has no limit. */
const unlimited = 1_024;
const mostGroups = 1_000;
const mostCauses = 10_000;
const mostShares = 10_000;
/** For so long after a success, a tenant goes by its own room alone, unless it has a slow failure. */
const provenMs = 5_000;
/** The part of the lanes that probes may use. */
const probeShare = 1 / 4;
/** A failure that uses an attempt cannot repeat for long, so it is limited only if it takes this long. */
const slowMs = 250;
/** The least time between two probes of a service that is down. */
export const probeEveryMs = 333;
/** The longest time for which a retry is put back. It does not depend on this process to be tried again. */
export const putBackMs = 60_000;

/** The newest or the oldest of the retries that have failed least often, or the one that has waited longest. */
type Choice = "newest" | "oldest" | "longest wait";
const usualTurns: readonly Choice[] = ["longest wait", "newest"];
const withFirstRetries: readonly Choice[] = ["oldest", "newest", "oldest", "longest wait"];

/** These have not failed. */
const notFailures: readonly unknown[] = [undefined, "handler-deferred", "payload-key-missing"];

/**
 * Gives retries that keep failing a limited part of a worker's lanes, or of a relay's calls. Each failure halves the room of its group and of
 * its tenant, and each success doubles it. Without room there are only probes, for which groups and tenants take turns. The other retries go back
 * to the queue, until there is room. It does no I/O.
 *
 * A group holds the retries with one type and one error code. First attempts are never limited, and a retry that is put back
 * uses no attempt. A tenant's success lifts only its own limit. Within a tenant, three of four probes go to messages that
 * have not been retried yet.
 *
 * A relay limits slow failures to a quarter of a destination's `concurrency`. Batches and recipients have their own limits.
 * Imports, replays and scheduled calls have no limit, because they have to finish.
 */
export class RetryLimit {
  readonly #lanes: number;
  readonly #now: () => number;
  /** The group whose turn it is to probe comes first. */
  readonly #groups = new Map<string, Group>();
  /** The retries in hand, by position. */
  readonly #admitted = new Map<
    string,
    { readonly group: Group; readonly share: Share; readonly isProbe: boolean }
  >();
  /** The positions that were recalled as probes. */
  readonly #chosen = new Set<string>();
  /** What the last failure in this process was, by digest. */
  readonly #causes = new Map<string, string>();
  #probes = 0;
  #nextProbeAt = -Infinity;

  constructor(lanes: number, now = (): number => performance.now()) {
    this.#lanes = lanes;
    this.#now = now;
  }

  /** Whether retries wait for a recall: any, or those whose last failure had this code. */
  holdsBack(code?: string): boolean {
    for (const group of this.#groups.values())
      if (group.waiting.size > 0 && (code === undefined || code === group.code)) return true;
    return false;
  }

  /** Decides whether a message runs now. If so, call `release` when it leaves the hand. If not, put it back. */
  admits(retry: Retry): boolean {
    const { position } = retry;
    if (notFailures.includes(retry.lastCode) || this.#admitted.has(position)) return true;
    const group = this.#groupOf(retry);
    const share = shareOf(group, retry.tenant);
    const isChosen = this.#chosen.delete(position);
    const isProbe = this.#roomOf(share, freeIn(group)) === 0;
    // A large group always has a retry that is just due. It must not take the probes of the others.
    if (isProbe && !(this.#mayProbe() && (isChosen || !this.holdsBack()))) {
      // One that was put back before keeps its turn.
      share.putBack.set(position, {
        failures: retry.attempts + retry.deferrals,
        dueAt: this.#now() + putBackMs,
      });
      group.waiting.add(share);
      return false;
    }
    if (share.putBack.delete(position) && share.putBack.size === 0) group.waiting.delete(share);
    if (isProbe) this.#probes++;
    else for (const one of [group, share]) one.inHand++;
    if (isProbe && retry.deferrals > 0) this.#nextProbeAt = this.#now() + probeEveryMs;
    this.#admitted.set(position, { group, share, isProbe });
    return true;
  }

  /** Notes why a message has failed, such as an error's code. A single reset connection then does not wait behind a host that hangs. */
  failed(digest: string, cause: string): void {
    if (this.#causes.size >= mostCauses) this.#causes.clear();
    this.#causes.set(digest, cause);
  }

  /** A message has run. Call it before `release`. */
  ran(position: string, run: RetryRun): void {
    const admitted = this.#admitted.get(position);
    if (admitted === undefined) return;
    const { group, share } = admitted;
    const isProven = this.#isProven(share);
    share.room = this.#roomAfter(share, run);
    if (run.end === "applied") {
      // A tenant's first success may mean that a common service is back. Its later ones say nothing about the others.
      const othersWait = group.waiting.size > Number(group.waiting.has(share));
      if (!isProven || !othersWait) group.room = this.#roomAfter(group, run);
      Object.assign(share, { appliedAt: this.#now(), probes: 0 });
      return;
    }
    group.room = this.#roomAfter(group, run);
    if (run.tookMs >= slowMs) share.appliedAt = -Infinity;
    if (!isProven) share.room = Math.min(share.room, group.room);
    // With few lanes, or with lanes that are needed, even the probes are too many.
    if (run.wasInTheWay) this.#nextProbeAt = Math.max(this.#nextProbeAt, this.#now() + run.tookMs);
  }

  release(position: string): void {
    const admitted = this.#admitted.get(position);
    this.#admitted.delete(position);
    if (admitted?.isProbe === true) this.#probes--;
    else if (admitted !== undefined) for (const one of [admitted.group, admitted.share]) one.inHand--;
  }

  /** Returns the retries for which there is room now, and forgets them. */
  recall(): readonly Recall[] {
    const recalls: Recall[] = [];
    let mayProbe = this.#mayProbe();
    for (const [name, group] of [...this.#groups]) {
      if (group.waiting.size === 0) continue;
      const { positions, stopped } = this.#fill(group);
      const probe = mayProbe && stopped.length > 0 ? this.#chooseProbe(group, stopped) : undefined;
      if (probe !== undefined) {
        mayProbe = false;
        positions.push(probe);
        // Other workers may have taken those that were chosen before.
        if (this.#chosen.size >= mostGroups) this.#chosen.clear();
        this.#chosen.add(probe);
        this.#groups.delete(name);
        this.#groups.set(name, group);
      }
      if (positions.length > 0) recalls.push({ code: group.code, positions });
    }
    return recalls;
  }

  #roomAfter({ room }: Room, { end, tookMs }: RetryRun): number {
    if (end === "applied") return Math.min(unlimited, 2 * room + 1);
    if (tookMs >= slowMs) return Math.floor(Math.min(room, this.#lanes) / 2);
    return end === "outside" ? Math.floor(room / 2) : Math.min(unlimited, room + 1);
  }

  #isProven({ appliedAt }: Share): boolean {
    return this.#now() - appliedAt < provenMs;
  }

  /** How many more retries a tenant may have in hand, if its group has room for `free`. Without room of its own, it may use one of those. */
  #roomOf(share: Share, free: number): number {
    if (this.#isProven(share)) return freeIn(share);
    return Math.min(free, share.room === 0 && share.inHand === 0 ? 1 : freeIn(share));
  }

  #mayProbe(): boolean {
    const most = Math.max(1, Math.floor(probeShare * this.#lanes));
    return this.#probes < most && this.#now() >= this.#nextProbeAt;
  }

  /** Takes out as many retries as there is room for. The tenants divide the room of their group. `stopped`: those without any. */
  #fill(group: Group): { readonly positions: string[]; readonly stopped: readonly Share[] } {
    const positions: string[] = [];
    const stopped: Share[] = [];
    let free = Math.min(unlimited, freeIn(group));
    const each = Math.ceil(free / group.waiting.size);
    for (const share of [...group.waiting]) {
      const room = Math.min(unlimited, this.#roomOf(share, Math.min(each, free)));
      if (room === 0) stopped.push(share);
      const chosen = room > 0 ? this.#takeOut(group, share, room, "newest") : [];
      free = Math.max(0, free - chosen.length);
      positions.push(...chosen);
    }
    return { positions, stopped };
  }

  /** Every other probe goes to the tenant that has had the fewest, so a short outage does not wait for a round of all long ones. */
  #chooseProbe(group: Group, stopped: readonly Share[]): string | undefined {
    const share =
      group.probes++ % 2 === 0 ? stopped[0]! : stopped.reduce((a, b) => (b.probes < a.probes ? b : a));
    const turns = [...share.putBack.values()].some(({ failures }) => failures <= 1)
      ? withFirstRetries
      : usualTurns;
    return this.#takeOut(group, share, 1, turns[share.probes++ % turns.length]!)[0];
  }

  /** Forgets some retries of a tenant, and sends it to the end of the line. */
  #takeOut(group: Group, share: Share, count: number, choice: Choice): readonly string[] {
    const { putBack } = share;
    const now = this.#now();
    for (const [position, { dueAt }] of putBack) if (dueAt <= now) putBack.delete(position);
    const waiting = [...putBack];
    const order = choice === "newest" ? -1 : 1;
    if (choice !== "longest wait")
      waiting.sort(
        ([a, one], [b, other]) => one.failures - other.failures || order * (Number(a) - Number(b)),
      );
    const positions = waiting.slice(0, count).map(([position]) => position);
    for (const position of positions) putBack.delete(position);
    group.waiting.delete(share);
    if (putBack.size > 0) group.waiting.add(share);
    return positions;
  }

  #groupOf({ digest, type, lastCode, deferrals }: Retry): Group {
    const name = JSON.stringify([type, lastCode, deferrals > 0, this.#causes.get(digest)]);
    return this.#groups.getOrInsertComputed(name, () => {
      if (this.#groups.size >= mostGroups) this.#groups.clear();
      return {
        code: lastCode!,
        room: unlimited,
        inHand: 0,
        shares: new Map(),
        waiting: new Set(),
        probes: 0,
      };
    });
  }
}

const freeIn = ({ room, inHand }: Room): number =>
  room >= unlimited ? Infinity : Math.max(0, room - inHand);

function shareOf({ shares }: Group, tenant: string): Share {
  return shares.getOrInsertComputed(tenant, () => {
    if (shares.size >= mostShares) shares.clear();
    return { room: unlimited, inHand: 0, putBack: new Map(), probes: 0, appliedAt: -Infinity };
  });
}

/** Names the cause of an error for `RetryLimit.failed`, without its text, which may differ for each message. */
export const causeName = (error: unknown): string =>
  [...causes(error)].map((link) => codeOf(link) || (link instanceof Error ? link.name : "")).join(" ");
