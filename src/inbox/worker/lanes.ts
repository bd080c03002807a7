import { randomUUID } from "node:crypto";
import { Chain } from "../../store/transaction/chain.ts";
import { delayAfter, type Delays } from "../../util/back-off.ts";
import type { Batch, Item } from "../item.ts";
import { KeyLines, type Line, type Queued } from "./key-lines.ts";
import { takeBatch, type LanePlan } from "./take-batch.ts";

/** Works through messages, in several transactions at a time. The messages of a key run one after another. */
export interface Lanes {
  /** Queues a message behind those with its key. One from the waiting queue goes ahead of the new ones. */
  submit(item: Item): void;
  /**
   * Puts messages of a key in front of all others with that key. `take` is called while none of them runs, so no
   * message of the key can get in between.
   */
  again(key: string, take: () => readonly Item[]): void;
  /** Takes out all messages that no lane has begun, in order. */
  takeUnstarted(): Item[];
  /** When a batch has last begun or ended, by `performance.now()`. `undefined` unless busy lanes leave no room for another. */
  stillSince(): number | undefined;
  /** Resolves when nothing is queued and nothing is being worked on. */
  idle(): Promise<void>;
}

/** The lane in which a batch runs. */
export interface Lane {
  /** Gives its transactions their connections. */
  chain: Chain;
  /** Names the lock that a shared transaction needs before it writes. `undefined` if they write at the same time. */
  readonly writeLock: string | undefined;
  /** Called when the batch only waits for its COMMIT. Lets the next one begin on the same connection, if there is one. */
  passOn(): void;
  /** Called when there is more to do after all. */
  resume(): void;
  /** The messages whose key another handler has, by their `order`. If the work gives them back, no lane takes them for a while. */
  resting: Map<string | undefined, Item[]> | undefined;
  /**
   * Lets other messages use the lane during a wait, and then takes the next free one. `isUrgent`: whether the handlers in the lanes may be
   * waiting for this batch, so that it cannot wait for them.
   */
  aside<T>(wait: () => Promise<T>, isUrgent: () => boolean): Promise<T>;
  /** Whether other messages wait for a lane. */
  isWanted(): boolean;
}

/** A batch that has stepped aside, and needs a lane again. */
interface Returning {
  readonly first: Item;
  readonly isUrgent: () => boolean;
  readonly go: () => void;
}

/** Works through a batch. Resolves with messages that it has not begun: they are queued again, in their old places. Never rejects. */
export type LaneWork = (batch: Batch, lane: Lane) => Promise<Batch | void>;

const itemOf = ({ item }: Queued): Item => item;

const lookAgainMs = 100;

/** How long a message rests after another handler had its key. */
const restDelays: Delays = { delayMs: 5, factor: 2, maxDelayMs: 160, jitter: 0.5 };

/**
 * A free lane takes the oldest message whose key is free, so a slow key holds up no other. It takes more if `planFor` allows it. It never
 * waits for more, so at a low rate a transaction has one message. `count`: where the lanes count their connections.
 * `onWait` is called ten times a second while messages wait for a lane.
 */
export function createLanes(
  planFor: (first: Item) => LanePlan,
  work: LaneWork,
  count: { connections: number } = { connections: 0 },
  onWait?: () => void,
): Lanes {
  const lines = new KeyLines();
  const waiting: (() => void)[] = [];
  const returning: Returning[] = [];
  // Other processes do not share it, so that one which freezes cannot hold them up.
  const writeLock = randomUUID();
  /** Batches that return and new ones take turns, so that neither can keep the other from the lanes. */
  let returnedLast = false;
  let busy = 0;
  let batches = 0;
  let scheduled = false;
  let movedAt = 0;
  /** The last message that found no room. */
  let turnedAway: Item | undefined;
  let again: NodeJS.Timeout | undefined;

  const isFull = (plan: LanePlan): boolean =>
    busy >= plan.lanes || (plan.size > 1 && batches >= plan.batches);

  /** Starts a lane if there is a message and room for it. */
  function start(chain?: Chain): boolean {
    const first = lines.next?.item;
    if (first === undefined) return false;
    const plan = planFor(first);
    turnedAway = isFull(plan) ? first : undefined;
    if (turnedAway !== undefined || (returning.length > 0 && !returnedLast)) return false;
    returnedLast = false;
    void run(plan, chain ?? new Chain(count));
    return true;
  }

  function startAll(): void {
    scheduled = false;
    while (letReturn() || start());
    // The pool may get room without any of these lanes ending.
    if (lines.next !== undefined || returning.length > 0)
      again ??= setTimeout(() => {
        again = undefined;
        startAll();
        if (isWanted()) onWait?.();
      }, lookAgainMs).unref();
    if (lines.size === 0) for (const resolve of waiting.splice(0)) resolve();
  }

  /** Gives a lane to a batch that has stepped aside, if it is its turn. */
  function letReturn(): boolean {
    const [oldest] = returning;
    if (oldest === undefined) return false;
    const isDue = !(returnedLast && isWanted()) && busy < planFor(oldest.first).lanes;
    const at = isDue ? 0 : returning.findIndex(({ isUrgent }) => isUrgent());
    if (at < 0) return false;
    returnedLast = true;
    busy++;
    returning.splice(at, 1)[0]!.go();
    return true;
  }

  /** Frees the lines of a batch. Those that rest equally long come back together, so that they can share a transaction again. */
  function free(taken: readonly Queued[], { resting }: Lane): void {
    let later: Map<number, Set<Line>> | undefined;
    for (const { line } of taken) {
      const misses = resting?.get(line.key)?.[0]!.keyMisses;
      if (misses !== undefined) (later ??= new Map()).set(misses, (later.get(misses) ?? new Set()).add(line));
      else if (line.state === "taken") lines.free(line);
    }
    later?.forEach((rested, misses) =>
      setTimeout(
        () => {
          for (const line of rested) lines.free(line);
          startAll();
        },
        delayAfter(restDelays, misses, Math.random),
      ),
    );
  }

  const isWanted = (): boolean => lines.next !== undefined;

  /** Messages that arrive in the same turn can share a transaction. */
  function startSoon(): void {
    if (!scheduled) queueMicrotask(startAll);
    scheduled = true;
  }

  async function run(plan: LanePlan, chain: Chain): Promise<void> {
    const taken = takeBatch(lines, plan);
    const several = taken.length > 1;
    let passedOn = false;
    const lane: Lane = {
      chain,
      writeLock: plan.inTurns ? writeLock : undefined,
      passOn() {
        // A single lane keeps the order of all messages, also if this COMMIT fails.
        if (several || passedOn || plan.lanes === 1 || !lane.chain.open) return;
        busy--;
        passedOn = start(lane.chain);
        if (passedOn) lane.chain = new Chain(count);
        else busy++;
      },
      resume() {
        if (passedOn) busy++;
        passedOn = false;
      },
      resting: undefined,
      async aside(wait, isUrgent) {
        busy--;
        if (several) batches--;
        startAll();
        const result = await wait();
        await new Promise<void>((go) => {
          returning.push({ first: taken[0]!.item, isUrgent, go });
          startAll();
        });
        if (several) batches++;
        return result;
      },
      isWanted,
    };
    busy++;
    if (several) batches++;
    movedAt = performance.now();
    const left = await work(taken.map(itemOf), lane);
    movedAt = performance.now();
    if (!passedOn) busy--;
    if (several) batches--;
    if (left !== undefined && left.length > 0) {
      const back = new Set(left);
      for (const queued of taken.toReversed()) if (back.has(queued.item)) queued.line.queue.unshift(queued);
    }
    free(taken, lane);
    startAll();
  }

  return {
    submit(item) {
      lines.add(item);
      startSoon();
    },
    again(key, take) {
      lines.again(key, take);
      startSoon();
    },
    takeUnstarted() {
      startSoon();
      return lines.clear();
    },
    stillSince: () =>
      busy > 0 && turnedAway !== undefined && isFull(planFor(turnedAway)) ? movedAt : undefined,
    idle: () => (lines.size === 0 ? Promise.resolve() : new Promise((resolve) => void waiting.push(resolve))),
  };
}
