import { isRejected, type Received } from "../../message/message.ts";
import { within } from "../../util/within.ts";
import { lockNameOf } from "../attempt/key-turn.ts";
import { isStoreAway } from "../failure/classify-error.ts";
import { giveBack } from "../path/conclude.ts";
import { noteBusy } from "../failure/note-busy.ts";
import { quarantineReceived } from "../failure/quarantine-received.ts";
import { keyOf, type Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { itemToHandle, newItem } from "../new-item.ts";
import type { Processed } from "../../message/outcome.ts";
import { ensureRequestState, isWebhook } from "../stored-webhooks/request-state.ts";
import { createAcceptLanes } from "../worker/accept.ts";
import type { Lanes } from "../worker/lanes.ts";
import type { Wakers } from "../worker/wakers.ts";
import { BeginLimit, type CallLimits } from "./begin-limit.ts";
import { CallLanes, type Entry } from "./call-lanes.ts";
import { isNested, type LaneLimit } from "./lane-limit.ts";
import { NestedCall } from "./nested-call.ts";
import { OpenCalls } from "./open-calls.ts";
import { whenKeyIsDue } from "./own-key.ts";

export interface CallsParts {
  readonly context: LaneContext;
  /** The same, with a store that does not wait for handlers. */
  readonly storing: LaneContext;
  readonly laneLimit: LaneLimit | undefined;
  readonly onStored: Wakers["stored"];
}

/** How long an answer waits for the upkeep: if it is for a webhook, and if its message has waited already. */
const upkeepMs = { webhook: 250, afterWait: 2_000 };

/** Takes in the messages of `process`, `processBatch` and `accept`, and gives them to lanes. */
export class Calls {
  readonly #context: LaneContext;
  readonly #storing: LaneContext;
  readonly #laneLimit: LaneLimit | undefined;
  readonly #lanes: CallLanes;
  readonly #acceptLanes: Lanes;
  readonly #open: OpenCalls;

  constructor({ context, storing, laneLimit, onStored }: CallsParts) {
    const shares = context.settings.transactions !== "own";
    this.#context = context;
    this.#storing = storing;
    this.#laneLimit = laneLimit;
    this.#lanes = new CallLanes(context, shares ? "shared" : laneLimit?.isStated ? "limited" : "free");
    this.#acceptLanes = createAcceptLanes(storing, onStored);
    this.#open = new OpenCalls(context.pause);
  }

  /** Resolves with a list of one outcome. */
  processOne(message: Received, limits: CallLimits | undefined): Promise<Processed[]> {
    const isBatch = typeof this.#context.settings.handler !== "function";
    return this.#process([message], limits, isBatch ? this.#lanes.forMany() : this.#lanes.forOne());
  }

  processMany(messages: readonly Received[], limits: CallLimits | undefined): Promise<Processed[]> {
    return this.#process(messages, limits, this.#lanes.forMany());
  }

  async accept(messages: readonly Received[], source: string): Promise<Processed<never>[]> {
    const outcomes = await Promise.all(messages.map((message) => this.#store(message, source)));
    const hasWebhook = messages.some(isWebhook);
    if (hasWebhook) for (const [i, one] of messages.entries()) ensureRequestState(one).storing = outcomes[i];
    return (await this.#afterUpkeep(outcomes, hasWebhook)) as Processed<never>[];
  }

  /** Handles the messages of a call, unless the consumer is paused. */
  #process(
    messages: readonly Received[],
    limits: CallLimits | undefined,
    entry: Entry,
  ): Promise<Processed[]> {
    const limit = new BeginLimit(limits, entry.waitMs);
    const answered = this.#open.run(messages, limit, (message) => this.#handle(message, limit, entry));
    return answered.then((outcomes) => (limit.isOver ? outcomes : this.#afterUpkeep(outcomes, false)));
  }

  #store(message: Received, source: string): Promise<Processed> {
    if (isRejected(message)) return quarantineReceived(this.#storing, message, source);
    const { submit } = this.#acceptLanes;
    return new Promise((onSettled) => {
      const origin = { source, onSettled, caller: NestedCall.current, isToStore: true };
      const item = newItem(this.#context, message, origin);
      if (item.caller === undefined) this.#context.inFlight.enter(item, submit, this.#acceptLanes);
      else this.#enterNested(item, submit, submit);
    });
  }

  #handle(message: Received, limit: BeginLimit, entry: Entry): Promise<Processed> {
    const context = this.#context;
    if (isRejected(message)) return quarantineReceived(this.#storing, message);
    if (limit.isOver) return Promise.resolve(limit.refusal);
    return new Promise((resolve) => {
      const onSettled = (processed: Processed, item: Item): void => {
        limit.delete(item);
        unwant?.();
        resolve(processed);
      };
      const { scope } = entry;
      const item = itemToHandle(context, message, { limit, onSettled, scope, caller: NestedCall.current });
      const isWanted = item.message.key !== undefined && isNested();
      const unwant = isWanted ? this.#laneLimit?.wanted.add(lockNameOf(context, item)) : undefined;
      limit.add(item, () => this.#refuse(item, resolve));
      this.#enter(item, entry);
    });
  }

  /** Answers a call whose limit is over. Its item stays where it waits, and is dropped when its turn comes. No copy may wait for that. */
  #refuse(item: Item, answer: (refusal: Processed) => void): void {
    const context = this.#context;
    const { refusal, isLate } = item.limit!;
    const refuse = (): void => {
      answer(refusal);
      context.inFlight.leave(context, item, refusal);
    };
    const noted = isLate ? noteBusy(context, item, refusal.error, true) : undefined;
    if (noted === undefined) refuse();
    else void noted.then(refuse);
  }

  #enter(item: Item, { begin, holdsLane }: Entry): void {
    const context = this.#context;
    const { alone } = this.#lanes;
    // A copy that waits for the caller's lane would never begin.
    const copy = holdsLane === true ? context.inFlight.copyOf(item) : undefined;
    const passesCopy =
      copy !== undefined && copy.caller === undefined && copy.limit?.isRunning(copy) !== true;
    if (item.caller !== undefined)
      whenKeyIsDue(context, item, () => (passesCopy ? alone(item) : this.#enterNested(item, begin, alone)));
    else if (passesCopy) begin(item);
    // For the same reason, such a call waits in line only behind its own messages.
    else context.inFlight.enter(item, begin, holdsLane === true ? item.limit! : this.#lanes);
  }

  /**
   * A message with a key of a calling transaction must not wait for a lane or a copy that waits for that transaction. It starts with
   * `beginInside` instead of `begin`.
   */
  #enterNested(item: Item, begin: (item: Item) => void, beginInside: (item: Item) => void): void {
    const context = this.#context;
    const { alone } = this.#lanes;
    const { turn } = item.caller!;
    const key = keyOf(item);
    const isInside =
      key !== undefined && turn.chain.some(({ batch }) => batch.some((one) => keyOf(one) === key));
    const copy = context.inFlight.copyOf(item);
    if (isInside && copy !== undefined && copy.caller?.turn !== turn)
      giveBack(context, [item], { hindrance: "key-held" });
    // The copy of a handler that gave way may be waiting for the key that this handler has again.
    else if (copy?.caller?.turn.batch.length === 0 && copy.caller.turn !== turn && beginInside === alone)
      alone(item);
    else context.inFlight.enter(item, isInside ? beginInside : begin, item.caller!);
  }

  /** Before the caller goes on, because then it may end the pool. The upkeep may wait for a connection, so not everyone waits for its end. */
  #afterUpkeep(outcomes: Processed[], hasWebhook: boolean): Processed[] | Promise<Processed[]> {
    const called = this.#context.upkeep.called(this.#context.breakers);
    if (called === undefined) return outcomes;
    const hasWaited = outcomes.some(({ outcome, error }) => outcome === "busy" || isStoreAway(error));
    const ms = hasWebhook ? upkeepMs.webhook : upkeepMs.afterWait;
    return (hasWebhook || hasWaited ? within(called, ms) : called).then(() => outcomes);
  }
}
