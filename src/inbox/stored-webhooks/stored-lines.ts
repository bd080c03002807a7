import { hasRouteKey } from "../../message/keyless.ts";
import { takeAlso, tenantKeyOf, type TakenMessage } from "../../store/queue/take.ts";
import { putBackRetries } from "../../store/queue/limited-retries.ts";
import { readLines } from "../../store/queue/webhook-lines.ts";
import type { LaneContext } from "../lane-context.ts";
import { LineRun, type RunEnd } from "./line-run.ts";
import { longestWaits, type Line } from "./order-rule.ts";
import { Round, type Postponed, type Proofs, type Step } from "./round.ts";
import { reschedule } from "../../store/queue/reschedule.ts";

/** What the rounds need of a worker. */
export interface Feed {
  /** Gives a message to a lane. With a run, the message stays in hand until `release`. */
  submit(taken: TakenMessage, run?: LineRun): void;
  /** Call it once for each taken webhook. `isHindered`: the next take would be in vain too. */
  release(taken: TakenMessage, isHindered: boolean): void;
}

/** The taken webhooks of one key. */
interface Hand {
  /** Any of them. It is released last, so the worker keeps the key until the round is over. */
  readonly anchor: TakenMessage;
  /** Those that have not had their attempt, by position. */
  readonly open: Map<bigint, TakenMessage>;
}

const mostProofs = 1_000;
/** A retry that is due may not be in the next take. */
const shortestWaitMs = 20;

/** Carries out a `Round` for each key of which a worker has taken webhooks. */
export class StoredLines {
  readonly #context: LaneContext;
  readonly #feed: Feed;
  readonly #proofs = new Map<string, Proofs>();
  readonly #rounds = new Set<Promise<void>>();
  /** Collects the first runs of all keys, so that they reach the lanes in the order of arrival. */
  #firstRuns: Map<TakenMessage, LineRun> | undefined;

  constructor(context: LaneContext, feed: Feed) {
    this.#context = context;
    this.#feed = feed;
  }

  /** Begins work on the messages of one take. Never rejects. */
  async start(taken: readonly TakenMessage[]): Promise<void> {
    const { store, name, settings } = this.#context;
    const sources = settings.route.names;
    const isInLine = ({ key, source = "" }: TakenMessage): boolean =>
      key !== undefined && !hasRouteKey({ key }) && sources.includes(source);
    const hands = [...Map.groupBy(taken.filter(isInLine), tenantKeyOf).values()];
    const lines =
      hands.length === 0
        ? []
        : await readLines(store, name.consumer, { sources, hands }).catch((error: unknown) =>
            this.#warn(error),
          );
    const firstRuns = (this.#firstRuns = new Map<TakenMessage, LineRun>());
    if (lines === undefined) for (const one of hands.flat()) this.#feed.release(one, true);
    for (const [i, line] of (lines ?? []).entries()) {
      const round: Promise<void> = this.#play(hands[i]!, line).finally(() => this.#rounds.delete(round));
      this.#rounds.add(round);
    }
    this.#firstRuns = undefined;
    for (const one of taken)
      if (!isInLine(one) || firstRuns.has(one)) this.#feed.submit(one, firstRuns.get(one));
  }

  /** Resolves when the rounds that have begun are over. */
  async finished(): Promise<void> {
    await Promise.all(this.#rounds);
  }

  async #play(taken: readonly TakenMessage[], line: Line): Promise<void> {
    const { store, settings } = this.#context;
    const hand: Hand = { anchor: taken[0]!, open: new Map(taken.map((one) => [BigInt(one.position), one])) };
    const key = tenantKeyOf(hand.anchor)!;
    const proofs = this.#proofs.get(key) ?? (new Map() as Proofs);
    this.#proofs.delete(key);
    const round = new Round({
      line,
      due: [...hand.open.keys()],
      proofs,
      waits: longestWaits(settings.retry),
      now: () => performance.now(),
    });
    let isHindered = true;
    try {
      let step = round.next();
      while (typeof step !== "string" && (await this.#run(round, step, hand))) step = round.next();
      isHindered = step === "held";
      const resting = round.toWake().map(String);
      if (resting.length > 0) await reschedule(store, resting, { delayMs: 0, haveFailed: true });
      const postponed = step === "over" ? round.toPostpone() : undefined;
      if (postponed !== undefined) await this.#postpone(postponed);
    } catch (error) {
      this.#warn(error);
    }
    // Another process may have applied their webhooks.
    if (this.#proofs.size >= mostProofs) this.#proofs.clear();
    if (proofs.size > 0) this.#proofs.set(key, proofs);
    for (const one of new Set([...hand.open.values(), hand.anchor])) this.#feed.release(one, isHindered);
  }

  /** Resolves with false if the round cannot go on. */
  async #run(round: Round, step: Step, { anchor, open }: Hand): Promise<boolean> {
    const { store, name } = this.#context;
    // Only the first webhook of a step may be one that is not due.
    const { position } = step.webhooks[0]!;
    const first =
      open.get(position) ?? (await takeAlso(store, name.consumer, { ...anchor, position: String(position) }));
    if (first === undefined) return false;
    const running = { ...step, round };
    const ends = step.webhooks.map(async (webhook) => {
      const taken = open.get(webhook.position) ?? first;
      const end = await new Promise<RunEnd>((resolve) => {
        const run = new LineRun(running, webhook, resolve);
        if (this.#firstRuns === undefined) this.#feed.submit(taken, run);
        else this.#firstRuns.set(taken, run);
      });
      if (end === "settled" && open.delete(webhook.position) && taken !== anchor)
        this.#feed.release(taken, false);
      return end;
    });
    return !(await Promise.all(ends)).includes("interrupted");
  }

  /** Lets webhooks wait in the table. In hand, they would keep their slot and the room of other keys. */
  async #postpone({ positions, delayMs }: Postponed): Promise<void> {
    const { store, keeper } = this.#context;
    const waitMs = Math.max(delayMs, shortestWaitMs);
    await putBackRetries(store, positions.map(String), waitMs);
    keeper?.soon(waitMs);
  }

  #warn(error: unknown): undefined {
    const { log } = this.#context.settings;
    log.failed("lines", "Stored webhooks wait, because their order is not known", error);
  }
}
