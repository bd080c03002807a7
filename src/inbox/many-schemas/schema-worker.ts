import { ignore } from "../../errors.ts";
import type { Message } from "../../message/message.ts";
import { waits } from "../../store/queue/waits.ts";
import { cuttableStore } from "../../store/cuttable-store.ts";
import { within } from "../../util/within.ts";
import { notBegun } from "../run/acknowledgements.ts";
import type { Trouble } from "../report/health.ts";
import type { Item } from "../item.ts";
import { withProtection } from "../lane-context.ts";
import { newItem } from "../new-item.ts";
import type { Processed } from "../outcome.ts";
import { answer, settle } from "../settle.ts";
import { createWorker, type Worker } from "../worker/worker.ts";
import type { Detour } from "./detour.ts";
import { isAway, isPausedAlone, type SchemasRun } from "./schemas-run.ts";
import { shareLanes } from "./share-lanes.ts";
import { sourceOfTaken } from "../routing/source-names.ts";

/** After so long without an outcome, the schema may be away. */
const patienceMs = 2_000;
const longestStartMs = 10_000;
const lastAnswersMs = 1_000;
const idleMs = 20_000;

/** The ordinary worker of one schema, and what it has in hand. */
export class SchemaWorker {
  readonly #shared: SchemasRun;
  readonly #schema: string;
  readonly #onMoved: () => void;
  readonly #worker: Worker;
  readonly #cut: () => void;
  /** In the order they came. The value is the outcome of a message that the worker did not take. */
  readonly #inHand = new Map<Item, Processed | undefined>();
  readonly #closing = new AbortController();
  readonly #timer: NodeJS.Timeout;
  #movedAt = performance.now();
  #looking: Promise<void> | undefined;
  #emptying: Promise<void> = Promise.resolve();
  #isAway = false;

  /** `onMoved`: called when a message was settled, or when the schema goes away. */
  constructor(shared: SchemasRun, schema: string, onMoved: () => void) {
    const { run, inboxOf, lanes } = shared;
    const { settings, inFlight, afterOutage } = run.context;
    const { context, wakers } = inboxOf(schema);
    const { store, cut } = cuttableStore(context.store);
    this.#shared = shared;
    this.#schema = schema;
    this.#onMoved = onMoved;
    this.#cut = cut;
    this.#worker = createWorker({
      ...run,
      context: {
        ...withProtection(context, settings.protect),
        store: shareLanes(store, lanes),
        inFlight,
        async afterOutage() {
          const isBack = await afterOutage();
          await context.upkeep.lookForLost();
          return isBack;
        },
      },
      // It would take a connection for each schema.
      options: { ...run.options, listen: false },
      wakers,
      onRetired: onMoved,
    });
    this.#timer = setInterval(() => {
      if (this.isStuck) this.#look();
    }, patienceMs).unref();
  }

  /** How many messages it takes now. */
  get room(): number {
    return Math.max(0, this.#share - this.#inHand.size);
  }

  /** Whether it has had messages in hand for a while, and settled none. */
  get isStuck(): boolean {
    return this.#inHand.size > 0 && this.#quietMs >= patienceMs;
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

  get #quietMs(): number {
    return performance.now() - this.#movedAt;
  }

  /** Rejects if the schema is away or its tables do not fit. */
  async start(): Promise<void> {
    const { run, stopping } = this.#shared;
    // Then `close` does not wait for answers.
    this.#isAway = true;
    const starting = this.#worker.start();
    while (!(await within(starting, patienceMs)) && !stopping.aborted)
      if (this.#quietMs > longestStartMs || (await isAway(this.#shared, this.#schema)))
        throw new Error("it does not answer");
    this.#isAway = false;
    this.#worker.context.upkeep.keepLike(run.context.upkeep);
  }

  /** Whether it has had nothing to do for a while, and nothing waits in the schema. */
  async isIdle(): Promise<boolean> {
    if (this.#inHand.size > 0 || this.pendingInHand > 0 || this.#quietMs < idleMs) return false;
    if (this.#shared.run.mode === "store-only") return true;
    // Others would see waiting messages and nobody who works on them.
    this.#movedAt = performance.now();
    const { store, name } = this.#worker.context;
    return !(await waits(store, name.consumer).catch(() => true));
  }

  trouble(): Trouble {
    return this.#worker.trouble();
  }

  /** Throws if the schema does not answer or is paused, or if another consumer took over from this one. */
  check(): void {
    const retired = this.#worker.retired();
    if (retired !== undefined) throw retired;
    if (this.#isAway) throw new Error("it does not answer");
    if (this.isStuck && isPausedAlone(this.#shared, this.#schema)) throw new Error("it is paused");
  }

  /** Handles a message, or stores it first. */
  submit(item: Item): void {
    if (this.#inHand.size === 0) this.#movedAt = performance.now();
    this.#inHand.set(item, undefined);
    const onSettled = (processed: Processed): void => this.#settled(item, processed);
    this.#worker.submit({ ...item, onSettled });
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
    const longestMs = (this.#shared.run.options.stopTimeoutMs ?? 10_000) + lastAnswersMs;
    clearInterval(this.#timer);
    this.#closing.abort();
    this.#worker.stop();
    const giveBack = (items: readonly Item[]): void => {
      for (const item of items) settle(context, item, notBegun);
    };
    const closed = this.#worker
      .finish(giveBack)
      .then(() => this.#worker.close())
      .catch(ignore);
    const isClosed = !this.#isAway && (await within(closed, longestMs));
    if (!isClosed) this.#cut();
    await within(closed, lastAnswersMs);
    const left = [...this.#inHand.keys()];
    this.#inHand.clear();
    for (const item of left) if (item.delivery === undefined) answer(context, item, notBegun);
    await within(this.#emptying.catch(ignore), lastAnswersMs);
    return left.filter(({ delivery }) => delivery !== undefined);
  }

  async #takeAll(messages: readonly Message[]): Promise<boolean> {
    const { handler, onPendingSettled } = this.#shared.run;
    const { context } = this.#worker;
    const submit = (item: Item): void => this.submit(item);
    const take = (message: Message): Promise<Processed> =>
      new Promise((onSettled) =>
        context.inFlight.enter(
          newItem(context, message, { handler, source: sourceOfTaken.get(message), onSettled }),
          submit,
        ),
      );
    const all = await Promise.all(messages.map(take));
    if (all.some((one) => one.settle !== "ack")) return false;
    for (const one of all) onPendingSettled(one);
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
    this.#movedAt = performance.now();
    answer(this.#worker.context, item, processed);
    this.#onMoved();
  }

  /** Finds out whether the schema is away. If not, the broker gets back what the worker did not take. */
  #look(): void {
    if (this.#closing.signal.aborted) return;
    this.#looking ??= isAway(this.#shared, this.#schema).then((away) => {
      this.#looking = undefined;
      if (this.#closing.signal.aborted) return;
      this.#isAway = away;
      if (away) return this.#onMoved();
      for (const [item, processed] of this.#inHand)
        if (processed !== undefined) this.#answer(item, processed);
    });
  }
}
