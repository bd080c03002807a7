import { ignore } from "../../errors.ts";
import { notesOf } from "../../message/create-message.ts";
import type { Message } from "../../message/message.ts";
import { cuttableStore, type CuttableStore } from "../../store/cuttable-store.ts";
import { openSlots } from "../../store/queue/slots.ts";
import { refuseRetired } from "../../store/replay/retire-consumer.ts";
import { within } from "../../util/within.ts";
import { notBegun } from "../run/acknowledgements.ts";
import { isMovedWebhook } from "../stored-webhooks/webhook-rules.ts";
import { InFlight } from "../in-flight.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { itemToHandle } from "../new-item.ts";
import type { Processed } from "../../message/outcome.ts";
import { finish, passOutcome } from "../path/finish.ts";
import { createWorker, type OneWorker } from "../worker/worker.ts";
import type { Detour } from "./detour.ts";
import { isAway, isPausedAlone, type SchemasRun } from "./schemas-run.ts";
import { shareLanes } from "./share-lanes.ts";

/** After so long without an outcome, the schema may be away. */
const patienceMs = 2_000;
const lastAnswersMs = 1_000;
const nextLookMs = 1_000;

/** The worker that a schema has while it has work, and what it has in hand. */
export class SchemaWorker {
  readonly #shared: SchemasRun;
  readonly #schema: string;
  readonly #onMoved: () => void;
  readonly #worker: OneWorker;
  /** For answering the copies that follow a message in the run. */
  readonly #outside: LaneContext;
  readonly #cuttable: CuttableStore;
  /** In the order they came. The value is the outcome of a message that the worker did not take. */
  readonly #inHand = new Map<Item, Processed | undefined>();
  readonly #closing = new AbortController();
  readonly startedAt = performance.now();
  #movedAt = performance.now();
  #lookedAt = -Infinity;
  /** How many of its statements wait for their turn. */
  #waiting = 0;
  #looking: Promise<void> | undefined;
  #emptying: Promise<void> = Promise.resolve();
  #isStarted = false;
  #isAway = false;

  /** `onMoved`: called when a message was settled, or when the schema goes away. */
  constructor(shared: SchemasRun, schema: string, context: LaneContext, onMoved: () => void) {
    const { run, engineOf, host } = shared;
    const { inFlight, afterOutage } = run.context;
    const { wakers } = engineOf(schema);
    this.#shared = shared;
    this.#schema = schema;
    this.#onMoved = onMoved;
    this.#cuttable = cuttableStore(context.store);
    this.#worker = createWorker({
      ...run,
      context: {
        ...context,
        store: shareLanes(this.#cuttable.store, shared, (by) => (this.#waiting += by)),
        // Its own, so that a copy in here gets no outcome but the schema's.
        inFlight: new InFlight(),
        async afterOutage() {
          const isBack = await afterOutage();
          await context.upkeep.lookForLost();
          return isBack;
        },
      },
      wakers,
      host,
      onPendingSettled: (processed) => {
        run.onPendingSettled(processed);
        this.#moved(true);
      },
    });
    this.#outside = { ...this.#worker.context, inFlight };
  }

  /** How many messages it takes now. */
  get room(): number {
    return Math.max(0, this.#share - this.#inHand.size);
  }

  /** Whether it has nothing to do. */
  get isIdle(): boolean {
    return this.#inHand.size === 0 && this.#worker.isIdle();
  }

  /** Whether it has had work for a while, and settled nothing. */
  get isStuck(): boolean {
    return !this.isIdle && performance.now() - this.#movedAt >= patienceMs;
  }

  /** Messages from the waiting queue of the schema that are in hand. */
  get pendingInHand(): number {
    return this.#worker.pendingInHand();
  }

  /** A quarter, so that other schemas have room, too. */
  get #share(): number {
    const { maxInHand, context } = this.#shared.run;
    return Math.ceil((maxInHand ?? context.settings.lanes * context.settings.maxBatch * 2) / 4);
  }

  /** Rejects if the schema is away, its tables do not fit, or the consumer is retired. */
  async start(hasSlots: boolean): Promise<void> {
    const starting = this.#start(hasSlots);
    while (!(await within(starting, lastAnswersMs)) && !this.#shared.stopping.aborted) this.check();
  }

  async #start(hasSlots: boolean): Promise<void> {
    const { context } = this.#shared.run;
    const { store, name, upkeep } = this.#worker.context;
    upkeep.keepLike(context.upkeep);
    await this.#worker.start();
    await refuseRetired(store, name.consumer);
    if (!hasSlots) await openSlots(store, [name.consumer]);
    this.#isStarted = true;
  }

  /** There may be something to take from the waiting queue. */
  wake(): void {
    if (this.isIdle) this.#movedAt = performance.now();
    this.#worker.wake();
  }

  /** Whether its lanes wait for the schema. */
  get waitsForStore(): boolean {
    return this.#worker.trouble().status === "store-away";
  }

  /** Call it regularly. Throws if the schema does not answer or is paused. */
  check(): void {
    if (this.#isAway) throw new Error("it does not answer");
    // Other schemas have the connections, which says nothing about this one.
    if (this.#waiting > 0 && this.#cuttable.inUse() === 0) this.#movedAt = performance.now();
    if (!this.isStuck || this.#shared.run.context.pause.isOn) return;
    if (isPausedAlone(this.#shared, this.#schema)) throw new Error("it is paused");
    if (performance.now() - this.#lookedAt >= patienceMs) this.#look();
  }

  /** Handles a message, or stores it first. */
  submit(item: Item): void {
    if (this.isIdle) this.#movedAt = performance.now();
    this.#inHand.set(item, undefined);
    const onSettled = (processed: Processed): void => this.#settled(item, processed);
    this.#worker.context.inFlight.enter(
      { ...item, onSettled },
      (one) =>
        // The schema may have stored earlier webhooks of its key, and only its queue keeps that order.
        isMovedWebhook(one) ? this.#worker.keep(one) : this.#worker.submit(one),
      this,
    );
  }

  /** Handles what has been kept for the schema. Resolves when all of it is done. */
  empty(detour: Detour): Promise<void> {
    return (this.#emptying = detour.empty((messages) => this.#takeAll(messages), this.#closing.signal));
  }

  /**
   * Finishes what has begun, unless the schema is away. Resolves with the messages of the source that are not settled, in the order they
   * came. If the schema applies some of them after all, their ids tell.
   */
  async close(): Promise<readonly Item[]> {
    const { context } = this.#worker;
    const { call, options } = this.#shared.run;
    const { stopTimeoutMs = 10_000 } = options;
    const longestMs = (call?.messages.graceMs(stopTimeoutMs) ?? stopTimeoutMs) + lastAnswersMs;
    this.#closing.abort();
    this.#worker.stop();
    // They stay in hand, so they are among those that are left.
    context.inFlight.takeWaiting(this);
    const giveBack = (items: readonly Item[]): void => {
      for (const item of items) finish(context, item, notBegun);
    };
    const closed = this.#worker
      .finish(giveBack)
      .then(() => this.#worker.close())
      .catch(ignore);
    const isClosed = this.#isStarted && !this.#isAway && (await within(closed, longestMs));
    if (!isClosed) this.#cuttable.cut();
    await within(closed, lastAnswersMs);
    const left = [...this.#inHand.keys()];
    this.#inHand.clear();
    for (const item of left) if (item.delivery === undefined) passOutcome(this.#outside, item, notBegun);
    await within(this.#emptying.catch(ignore), lastAnswersMs);
    return left.filter(({ delivery }) => delivery !== undefined);
  }

  async #takeAll(messages: readonly Message[]): Promise<boolean> {
    const { onPendingSettled } = this.#shared.run;
    const { context } = this.#worker;
    const take = (message: Message): Promise<Processed> =>
      new Promise((onSettled) => {
        const source = notesOf(message)?.taken?.source;
        this.submit(itemToHandle(context, message, { source, onSettled }));
      });
    const all = await Promise.all(messages.map(take));
    if (all.some((one) => one.settle !== "ack")) return false;
    for (const one of all)
      if (one.waitsFor === "worker") this.wake();
      else onPendingSettled(one);
    return true;
  }

  #settled(item: Item, processed: Processed): void {
    // It may have gone another way meanwhile.
    if (!this.#inHand.has(item)) return;
    if (processed.settle === "ack") return this.#answer(item, processed);
    this.#inHand.set(item, processed);
    this.#look();
  }

  #answer(item: Item, processed: Processed): void {
    this.#inHand.delete(item);
    passOutcome(this.#outside, item, processed);
    this.#moved(processed.outcome === "stored");
  }

  /** `hasChangedQueue`: the poller must find out when the next waiting message is due. */
  #moved(hasChangedQueue: boolean): void {
    this.#movedAt = performance.now();
    if (hasChangedQueue) this.#shared.scan.poller.lookIn(this.#schema, nextLookMs);
    this.#onMoved();
  }

  /** Finds out whether the schema is away. If not, the broker gets back what the worker did not take. */
  #look(): void {
    if (this.#closing.signal.aborted) return;
    this.#looking ??= isAway(this.#shared, this.#schema).then((away) => {
      this.#looking = undefined;
      this.#lookedAt = performance.now();
      if (this.#closing.signal.aborted) return;
      this.#isAway = away;
      if (away) return this.#onMoved();
      for (const [item, processed] of this.#inHand)
        if (processed !== undefined) this.#answer(item, processed);
    });
  }
}
