import { causes, codeOf } from "../errors.ts";
import type { TakenMessage } from "../store/queue/take.ts";

/** What the limit knows of a message that a worker has taken. */
export type Retry = Pick<
  TakenMessage,
  "position" | "digest" | "type" | "lastCode" | "attempts" | "deferrals"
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

/** The retries of messages with one type and one kind of failure. They probably fail or succeed together. */
interface Group {
  readonly code: string;
  /** How many may be in hand, besides probes. */
  room: number;
  inHand: number;
  /** Those that were put back, by position, the one that has waited longest first. */
  readonly putBack: Map<string, PutBack>;
  /** Whether the next probe is that one. It takes turns with the one that has failed least often. */
  probesOldest: boolean;
}

/** A group with this much room has no limit. */
const unlimited = 1_024;
const mostGroups = 1_000;
const mostCauses = 10_000;
/** The part of the lanes that probes may use. */
const probeShare = 1 / 4;
/** A failure that uses an attempt cannot repeat for long, so it is limited only if it takes this long. */
const slowMs = 250;
/** The least time between two probes of a service that is down. */
export const probeEveryMs = 333;
/** The longest time for which a retry is put back. It does not depend on this process to be tried again. */
export const putBackMs = 60_000;

/** These have not failed. */
const notFailures: readonly unknown[] = [undefined, "handler-deferred", "payload-key-missing"];

/**
 * Gives retries that keep failing a limited part of a worker's lanes, or of a relay's calls. Each failure halves the room of its group, and each success doubles
 * it. A group without room only gets probes, which all groups share. The other retries go back to the queue, until there is room.
 * It does no I/O.
 */
export class RetryLimit {
  readonly #lanes: number;
  readonly #now: () => number;
  /** The group whose turn it is to probe comes first. */
  readonly #groups = new Map<string, Group>();
  /** The retries in hand, by position. */
  readonly #admitted = new Map<string, { readonly group: Group; readonly isProbe: boolean }>();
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
      if (group.putBack.size > 0 && (code === undefined || code === group.code)) return true;
    return false;
  }

  /** Decides whether a message runs now. If so, call `release` when it leaves the hand. If not, put it back. */
  admits(retry: Retry): boolean {
    const { position } = retry;
    if (notFailures.includes(retry.lastCode) || this.#admitted.has(position)) return true;
    const group = this.#groupOf(retry);
    const isChosen = this.#chosen.delete(position);
    if (group.room >= unlimited || group.inHand < group.room) {
      group.putBack.delete(position);
      group.inHand++;
      this.#admitted.set(position, { group, isProbe: false });
      return true;
    }
    // A large group always has a retry that is just due. It must not take the probes of the others.
    if (this.#mayProbe() && (isChosen || !this.holdsBack())) {
      group.putBack.delete(position);
      this.#probes++;
      if (retry.deferrals > 0) this.#nextProbeAt = this.#now() + probeEveryMs;
      this.#admitted.set(position, { group, isProbe: true });
      return true;
    }
    // One that was put back before keeps its turn.
    group.putBack.set(position, {
      failures: retry.attempts + retry.deferrals,
      dueAt: this.#now() + putBackMs,
    });
    return false;
  }

  /** Notes why a message has failed, such as an error's code. A single reset connection then does not wait behind a host that hangs. */
  failed(digest: string, cause: string): void {
    if (this.#causes.size >= mostCauses) this.#causes.clear();
    this.#causes.set(digest, cause);
  }

  /** A message has run. Call it before `release`. */
  ran(position: string, { end, tookMs, wasInTheWay }: RetryRun): void {
    const group = this.#admitted.get(position)?.group;
    if (group === undefined) return;
    if (end === "applied") group.room = Math.min(unlimited, 2 * group.room + 1);
    else if (tookMs >= slowMs) group.room = Math.floor(Math.min(group.room, this.#lanes) / 2);
    else if (end === "outside") group.room = Math.floor(group.room / 2);
    else group.room = Math.min(unlimited, group.room + 1);
    // With few lanes, or with lanes that are needed, even the probes are too many.
    if (end !== "applied" && wasInTheWay)
      this.#nextProbeAt = Math.max(this.#nextProbeAt, this.#now() + tookMs);
  }

  release(position: string): void {
    const admitted = this.#admitted.get(position);
    this.#admitted.delete(position);
    if (admitted?.isProbe === true) this.#probes--;
    else if (admitted !== undefined) admitted.group.inHand--;
  }

  /** Returns the retries for which there is room now, and forgets them. */
  recall(): readonly Recall[] {
    const recalls: Recall[] = [];
    let mayProbe = this.#mayProbe();
    for (const [name, group] of [...this.#groups]) {
      const room = Math.max(0, group.room - group.inHand);
      const positions = room > 0 || mayProbe ? this.#choose(group, room) : [];
      if (positions.length === 0) continue;
      recalls.push({ code: group.code, positions });
      if (room > 0) continue;
      mayProbe = false;
      // Other workers may have taken those that were chosen before.
      if (this.#chosen.size >= mostGroups) this.#chosen.clear();
      this.#chosen.add(positions[0]!);
      this.#groups.delete(name);
      this.#groups.set(name, group);
    }
    return recalls;
  }

  #mayProbe(): boolean {
    const most = Math.max(1, Math.floor(probeShare * this.#lanes));
    return this.#probes < most && this.#now() >= this.#nextProbeAt;
  }

  /** Takes out as many retries as there is room for, or one for a probe. Of those that have failed equally often, the newest go first. */
  #choose(group: Group, room: number): readonly string[] {
    const { putBack } = group;
    const now = this.#now();
    for (const [position, { dueAt }] of putBack) if (dueAt <= now) putBack.delete(position);
    const waiting = [...putBack];
    if (waiting.length === 0) return [];
    const isOldest = room === 0 && group.probesOldest;
    if (room === 0) group.probesOldest = !isOldest;
    if (!isOldest)
      waiting.sort(([a, one], [b, other]) => one.failures - other.failures || Number(b) - Number(a));
    const positions = waiting.slice(0, Math.max(1, room)).map(([position]) => position);
    for (const position of positions) putBack.delete(position);
    return positions;
  }

  #groupOf({ digest, type, lastCode, deferrals }: Retry): Group {
    const name = JSON.stringify([type, lastCode, deferrals > 0, this.#causes.get(digest)]);
    let group = this.#groups.get(name);
    if (group !== undefined) return group;
    if (this.#groups.size >= mostGroups) this.#groups.clear();
    group = { code: lastCode!, room: unlimited, inHand: 0, putBack: new Map(), probesOldest: true };
    this.#groups.set(name, group);
    return group;
  }
}

/** Names the cause of an error for `RetryLimit.failed`, without its text, which may differ for each message. */
export const causeName = (error: unknown): string =>
  [...causes(error)].map((link) => codeOf(link) || (link instanceof Error ? link.name : "")).join(" ");
