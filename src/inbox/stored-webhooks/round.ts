import type { Cause, WaitLimits } from "../../queue/wait-after.ts";
import type { FailedState, StoredWebhook } from "../../store/queue/webhook-state.ts";
import {
  hasFailed,
  isUntried,
  mixedTypes,
  placeKeeper,
  repeatedTypes,
  slowRunMs,
  stateAfter,
  unrelatedTypes,
  waitLimits,
  wakesUp,
  type Line,
  type LongestWaits,
} from "./order-rule.ts";

/** The result of a trial that has worked. It also speaks for the later webhooks of its type that had failed by then. */
export interface Proof {
  readonly from: bigint;
  readonly upTo: bigint;
  /** The webhooks that have failed since, so their cause is another. */
  readonly failedSince: Set<bigint>;
}

/** The proofs of one key, by type. They last for several rounds. Losing them only costs a trial. */
export type Proofs = Map<string, Proof>;

/** Webhooks to run, in order, until one fails. */
export interface Step {
  readonly webhooks: Line;
  /** Whether to roll back even if the handler works. */
  readonly isTrial: boolean;
  /** Whether a failure uses no attempt, because the webhook may only lack what a blocking one brings. */
  readonly isExcused: boolean;
}

/** What a failed run means. */
export interface Verdict extends WaitLimits {
  readonly state: FailedState;
  /** Whether it ran before it was due, for the sake of a later webhook, and nothing has changed. Such a failure is not recorded. */
  readonly isExtra: boolean;
}

/** What a worker knows of a failed run. */
export interface RunFailure {
  /** Never `own` if the step is excused. */
  readonly cause: Cause;
  readonly isRefused: boolean;
  readonly isScheduled: boolean;
  /** The webhook's failures in a row that have used no attempt, before this one. */
  readonly deferrals: number;
}

/** Due webhooks that wait for the retry of an earlier one, which keeps its place. */
export interface Postponed {
  readonly positions: readonly bigint[];
  /** The time until that retry. */
  readonly delayMs: number;
}

export interface RoundParts {
  readonly line: Line;
  /** The positions that the worker has taken. */
  readonly due: readonly bigint[];
  readonly proofs: Proofs;
  readonly waits: LongestWaits;
  /** In milliseconds. */
  readonly now: () => number;
}

/**
 * Decides what a worker runs to give each due webhook of a key its attempt. It does no I/O.
 *
 * A webhook runs after those that it waits for, even if they are not due. If one of them fails, it may be the only bad one. So the later
 * webhook runs on trial. A trial that works proves nothing yet, because the outage may just have ended. The webhook commits only when those
 * before it have been applied, or have failed once more.
 */
export class Round {
  readonly #parts: RoundParts;
  #line: Line;
  readonly #due: Set<bigint>;
  /** The webhooks that have failed since the last trial that worked. */
  readonly #failed: Set<bigint>;
  readonly #left = new Set<bigint>();
  readonly #startedAt: number;
  /** The times of a webhook count from its last failure in this round, or else from the start. */
  readonly #failedAt = new Map<bigint, number>();
  #begunAt = 0;
  #extraSteps = 0;
  /** The oldest webhook that had failed, and is applied now. */
  #recovered: bigint | undefined;

  constructor(parts: RoundParts) {
    this.#parts = parts;
    this.#line = parts.line;
    this.#due = new Set(parts.due);
    this.#failed = new Set([...parts.proofs.values()].at(-1)?.failedSince);
    this.#startedAt = parts.now();
  }

  /** `held`: an earlier request is still in its handler. `over`: what is still due gets a new round. */
  next(): Step | "held" | "over" {
    const { proofs, now } = this.#parts;
    this.#line = this.#line.filter(({ position }) => !this.#left.has(position));
    for (const [type, proof] of proofs)
      if (!this.#line.some((one) => this.#proofFor(one) === proof)) proofs.delete(type);
    const first = this.#firstDue();
    const step = first === undefined ? "over" : this.#stepFor(first);
    if (typeof step === "string" || this.#due.has(step.webhooks[0]!.position)) return step;
    // Other keys wait for the slot. Three steps are enough for progress that the next round does not repeat.
    return ++this.#extraSteps > 3 && now() - this.#startedAt > slowRunMs ? "over" : step;
  }

  /** Call it before each webhook's transaction. */
  begin(): void {
    this.#begunAt = this.#parts.now();
  }

  /** A webhook is applied or in quarantine. */
  left(webhook: StoredWebhook, isApplied: boolean): void {
    this.#left.add(webhook.position);
    if (!isApplied || !hasFailed(webhook)) return;
    if (webhook.position < (this.#recovered ?? Infinity)) this.#recovered = webhook.position;
  }

  /** A webhook has worked on trial. */
  worked(webhook: StoredWebhook): void {
    const upTo = hasFailed(webhook) ? this.#line.at(-1)!.position : webhook.position;
    // The cause may have ended, so the failures before this trial say nothing any more.
    this.#failed.clear();
    this.#parts.proofs.set(webhook.type, { from: webhook.position, upTo, failedSince: new Set() });
  }

  /** Decides what a failure means. Call `failed` when that is stored. */
  judge(webhook: StoredWebhook, { isExcused }: Step, failure: RunFailure): Verdict {
    const { proofs, waits, now } = this.#parts;
    const line = this.#line.filter(({ position }) => !this.#left.has(position));
    const workingTypes = [...proofs]
      .filter(([type, { from }]) => from > webhook.position && !unrelatedTypes(line, type).has(webhook.type))
      .map(([type]) => type);
    if (mixedTypes(line).has(webhook.type)) workingTypes.push(webhook.type);
    const isRefused = failure.isRefused && !isExcused;
    const run = { ...failure, isRefused, workingTypes, ...waits, tookMs: now() - this.#begunAt };
    const state = stateAfter(webhook, run);
    const isExtra = webhook.dueInMs > 0 && state === webhook.state;
    return { state, isExtra, ...waitLimits(line, { ...webhook, state }, run) };
  }

  /** A webhook has failed, and rests for `dueInMs`. */
  failed({ position }: StoredWebhook, { state, isExtra }: Verdict, dueInMs: number): void {
    if (!isExtra) {
      this.#line = this.#line.map((one) => {
        if (one.position !== position) return one;
        const failingMs = one.failures === 0 ? 0 : this.#aged(one).failingMs;
        return { ...one, state, dueInMs, failingMs, failures: one.failures + 1 };
      });
      this.#failedAt.set(position, this.#parts.now());
    }
    this.#due.delete(position);
    this.#failed.add(position);
    for (const { failedSince } of this.#parts.proofs.values()) failedSince.add(position);
  }

  /** The resting webhooks to make due at the end, because an earlier one has recovered. */
  toWake(): readonly bigint[] {
    const from = this.#recovered;
    if (from === undefined) return [];
    return this.#line
      .filter(
        (one) => one.position > from && !this.#left.has(one.position) && wakesUp(one, this.#parts.waits),
      )
      .map(({ position }) => position);
  }

  /** The due webhooks to postpone at the end. */
  toPostpone(): Postponed | undefined {
    const keeper = this.#keeper();
    if (keeper === undefined || this.#due.has(keeper.position)) return undefined;
    const positions = this.#line
      .filter((one) => this.#due.has(one.position) && waitsFor(one, keeper))
      .map(({ position }) => position);
    return positions.length === 0 ? undefined : { positions, delayMs: keeper.dueInMs };
  }

  /** The `placeKeeper`, with its times as they are now. */
  #keeper(): StoredWebhook | undefined {
    return placeKeeper(this.#line.filter(hasFailed).map((one) => this.#aged(one)));
  }

  #aged(one: StoredWebhook): StoredWebhook {
    const ms = this.#parts.now() - (this.#failedAt.get(one.position) ?? this.#startedAt);
    return { ...one, dueInMs: Math.max(0, one.dueInMs - ms), failingMs: one.failingMs + ms };
  }

  /** The oldest due webhook. A new one comes before the retries of others, unless only that would let it overtake them. */
  #firstDue(): StoredWebhook | undefined {
    const keeper = this.#keeper();
    const due = this.#line.filter((one) => this.#due.has(one.position) && !waitsFor(one, keeper));
    const at = due.findIndex(({ state }) => state === "untried");
    if (at <= 0) return due[0];
    const { type } = due[at]!;
    const unrelated = unrelatedTypes(this.#line, type);
    return due.slice(0, at).every((one) => one.state === "blocking" || unrelated.has(one.type))
      ? due[at]
      : due[0];
  }

  #stepFor(webhook: StoredWebhook): Step | "held" {
    if (webhook.state === "held") return "held";
    const at = this.#line.indexOf(webhook);
    const earlier = this.#line.slice(0, at);
    const awaited = this.#awaitedBy(webhook, earlier);
    if (awaited.length === 0) {
      const later = this.#line.slice(at + 1);
      const end = later.findIndex(
        (one) =>
          !this.#due.has(one.position) || one.state === "held" || this.#awaitedBy(one, earlier).length > 0,
      );
      return {
        webhooks: [webhook, ...(end < 0 ? later : later.slice(0, end))],
        isTrial: false,
        isExcused: false,
      };
    }
    const needsTrial =
      this.#proofFor(webhook) === undefined && awaited.some((one) => this.#failed.has(one.position));
    const before = awaited.find(isUntried) ?? (needsTrial ? undefined : awaited[0]);
    if (before !== undefined) return this.#stepFor(before);
    return {
      webhooks: [webhook],
      isTrial: true,
      isExcused: awaited.some(({ state }) => state === "blocking"),
    };
  }

  /** The earlier webhooks that must be applied, or fail once more, before this one commits. */
  #awaitedBy(webhook: StoredWebhook, earlier: Line): Line {
    const awaited = earlier.filter(
      (one) => isUntried(one) || (hasFailed(webhook) ? hasFailed(one) : one.state === "blocking"),
    );
    const proof = this.#proofFor(webhook);
    if (proof === undefined && hasFailed(webhook)) {
      // Among known bad events, a first failure may be a glitch. A second one isolates the webhook, and it then waits for them.
      const mayBeGood =
        webhook.state === "blocking" && this.#failed.size === 0 && mixedTypes(earlier).has(webhook.type);
      return mayBeGood ? awaited.filter(({ state }) => state !== "isolated") : awaited;
    }
    const unrelated =
      proof === undefined ? unrelatedTypes(earlier, webhook.type) : brokenTypes(earlier, webhook.type, proof);
    return awaited.filter(
      (one) => isUntried(one) || !(unrelated.has(one.type) || proof?.failedSince.has(one.position)),
    );
  }

  #proofFor({ type, position }: StoredWebhook): Proof | undefined {
    const proof = this.#parts.proofs.get(type);
    const applies = proof !== undefined && position >= proof.from && position <= proof.upTo;
    return applies && !proof.failedSince.has(position) ? proof : undefined;
  }
}

/** Whether a webhook waits for one that keeps its place. One that has asked for a delay has given up its own. */
const waitsFor = ({ position, state }: StoredWebhook, keeper: StoredWebhook | undefined): boolean =>
  keeper !== undefined && position > keeper.position && state !== "unordered";

/** The other types of which two webhooks have failed since a proof. The rest of such a type need not be tried. */
function brokenTypes(line: Line, working: string, { failedSince }: Proof): ReadonlySet<string> {
  return repeatedTypes(line.filter((one) => one.type !== working && failedSince.has(one.position)));
}
