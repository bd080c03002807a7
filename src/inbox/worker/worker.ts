import { setMaxListeners } from "node:events";
import { ignore, type InboxError } from "../../errors.ts";
import type { Format } from "../../message/formats/format.ts";
import { hasRouteKey } from "../../message/keyless.ts";
import { largestGroup } from "../../queue/crash-guard.ts";
import { createGate, type Gate } from "../../queue/gate.ts";
import type { ScheduledCall } from "../../queue/scheduled-call.ts";
import { cuttableStore } from "../../store/cuttable-store.ts";
import { listen } from "../../store/queue/hints.ts";
import { openSlots } from "../../store/queue/slots.ts";
import type { Store } from "../../store/store.ts";
import { within } from "../../util/within.ts";
import { ServerGate } from "../outage/server-gate.ts";
import { createStoreWatch } from "../outage/store-watch.ts";
import { rollbackMs } from "../handlers/interrupt.ts";
import { troubleIn, type Trouble } from "../report/health.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Watched } from "./consumer-poll.ts";
import { webhooksOf } from "../stored-webhooks/webhooks-in-hand.ts";
import { ConsumerWatch } from "./consumer-watch.ts";
import { DueWatch } from "./due-watch.ts";
import { joinCall } from "./join-call.ts";
import { createLanes, type Lane, type Lanes } from "./lanes.ts";
import type { Processed } from "../../message/outcome.ts";
import { PoolShare } from "./pool-share.ts";
import { QueueFeed } from "./queue-feed.ts";
import { Rereader } from "./rereader.ts";
import { createSourceAcceptor, type SourceAcceptor } from "./accept.ts";
import { createStash } from "./stash.ts";
import type { LanePlan } from "./take-batch.ts";
import { tickingOf } from "./ticker.ts";
import { isOfSource, isPaused, waitOutPause, type PauseParts } from "./wait-out-pause.ts";
import type { Wakers } from "./wakers.ts";
import { workLane } from "../path/lane.ts";
import { atGates, runsInGroup, workGuarded } from "../crash/work-guarded.ts";
import { createShare, shareWithin, type Share } from "../share.ts";
import type { Router } from "../routing/router.ts";

/** How `run` and `work` handle messages from the waiting queue. */
export interface WorkerOptions {
  /** How long `stop` waits for handlers before it interrupts them, in milliseconds. Default 10,000. */
  readonly stopTimeoutMs?: number | undefined;
  /**
   * How long a worker may be silent before it counts as dead, in milliseconds. Its messages then go to other
   * workers. Default 10,000.
   */
  readonly workerLeaseMs?: number | undefined;
  /**
   * Whether to listen (NOTIFY) for messages that other processes store, on a connection beside the pool.
   * Without it, or if a pooler blocks it, an idle consumer looks twice a second. Default: true, except for a route that
   * handles the messages of its source inline.
   */
  readonly listen?: boolean | undefined;
  /** Reads a retried delivery again if it was malformed, or has no type. Default: the format of the source or the receiver. */
  readonly format?: Format | undefined;
}

/** The part that `run` and `work` share: lanes that are fed from the waiting queue, and survive crashes and outages. */
export interface Worker {
  readonly context: LaneContext;
  /** Aborted when the worker begins to stop. */
  readonly stopping: AbortSignal;
  /** Rejects if the database is away or its schema does not fit. */
  start(): Promise<void>;
  /** Takes a message of a source, to handle it or to store it. */
  submit(item: Item): void;
  /** Messages from the waiting queue that are in hand. */
  pendingInHand(): number;
  /** What keeps messages from being applied. */
  trouble(): Trouble;
  /** Whether notifications of other processes arrive. */
  listening(): boolean;
  /** Resolves when every message that is stored by now is done or waits for a decision, or when the worker stops. */
  drained(): Promise<void>;
  /** With a `call`: resolves when nothing more is due or may begin, or when the worker stops. Rejects if the database is away. */
  nothingDue(): Promise<void>;
  /** Tells something to each store that has messages of the source. */
  tellStores(tell: (store: Store) => Promise<unknown>): Promise<void>;
  /** Set if the worker stops because another consumer took over from this one. */
  retired(): InboxError | undefined;
  /** Takes no more messages from the queue. May be called twice. */
  stop(): void;
  /** After `stop`: finishes what has begun and gives back the rest. Messages of a source go to `giveBack`. */
  finish(giveBack: (items: readonly Item[]) => void): Promise<void>;
  /** Gives back everything the worker holds. Never rejects. */
  close(): Promise<void>;
}

/** What a worker does with messages of a source. `inline`: handles them. `store-first`: stores them, and then handles them. */
export type RunMode = "inline" | "store-first";

export interface WorkerParts {
  readonly context: LaneContext;
  readonly options: WorkerOptions;
  readonly mode: RunMode;
  readonly wakers: Wakers;
  readonly share: Share;
  /** Decides which waiting messages are for this handler. */
  readonly router: Router;
  /** Whether the worker ends when its messages are done. */
  readonly isEnding: () => boolean;
  /** Set for a worker with `once`. */
  readonly call?: ScheduledCall | undefined;
  /** The most messages of the source in hand. */
  readonly maxInHand?: number | undefined;
  /** Whether messages of the source go back to it instead of waiting for the end of a pause. */
  readonly givesBack?: (() => boolean) | undefined;
  /** Called with the outcome of each message from the queue. */
  readonly onPendingSettled: (processed: Processed) => void;
  /** Called when the worker stops because the consumer is retired. */
  readonly onRetired?: (() => void) | undefined;
  /** Set for the worker of one of many schemas. It then has no timers, and looks for waiting messages only when it is woken. */
  readonly host?: Host | undefined;
  /** Set if its handler only waits for the workers of other schemas. They need the guard's gate, so this worker must not hold it. */
  readonly passesOn?: boolean | undefined;
}

/** What the worker of the schema `inbox` does for those of other schemas. */
export interface Host {
  /** It is the process that dies, so one heartbeat serves all schemas. */
  readonly watch: ConsumerWatch;
  /** The gate of the route, for all of its schemas. */
  readonly gate: Gate;
  /** Gives no connection during an outage, nor to a new server before the run has looked what it lacks. */
  readonly store: Store;
  /** Whether there is an outage. */
  readonly isAway: () => boolean;
}

/** A worker for one store. */
export interface OneWorker extends Worker {
  readonly asHost: Host;
  /** There may be new messages in the waiting queue. */
  wake(): void;
  /** Whether it has nothing to do for the waiting queue now. */
  isIdle(): boolean;
  /** Stores a message behind those that wait. */
  keep(item: Item): void;
}

export type CreateWorker = (parts: WorkerParts) => Worker;

export function createWorker({
  context,
  options,
  mode,
  wakers,
  share,
  router,
  isEnding,
  givesBack = () => false,
  host,
  passesOn = false,
  call,
  ...told
}: WorkerParts): OneWorker {
  const { settings, store, name } = context;
  const { workerLeaseMs: leaseMs = 10_000, stopTimeoutMs = 10_000 } = options;
  const stopping = new AbortController();
  const interrupting = new AbortController();
  // Every lane listens while it works, so more than ten listeners are not a leak.
  setMaxListeners(0, stopping.signal, interrupting.signal);
  const ofLanes = cuttableStore(store);
  const servers = new ServerGate(ofLanes.store);
  const outages = createStoreWatch({ ...context, store: servers.learning() }, stopping.signal);
  const stash = createStash((key, take) => lanes.again(key, take), stopping.signal);
  const running: LaneContext = {
    ...context,
    signal: interrupting.signal,
    waitForStore: (error) => outages.wait(error),
    keeper: {
      stopping: stopping.signal,
      stash,
      isEnding,
      isRun: router.isRun,
      isScheduled: call !== undefined,
      givesBack,
      soon: (delayMs) => feed.soon(delayMs),
      onStored: (item, error) => feed.failed(item, error),
    },
  };
  let stopListening: (() => void) | undefined;
  let forget: () => void = ignore;
  let leaveOutage: () => void = ignore;
  let retired: InboxError | undefined;
  const makeWatch = (polls: boolean): ConsumerWatch =>
    new ConsumerWatch(context, { leaseMs, polls, ticking: polls ? tickingOf(share) : undefined });
  // A scheduled call may be frozen with workers that have not ended, so its workers do not share a watch.
  const watch =
    host?.watch ?? (call === undefined ? share("watch", () => makeWatch(true)) : makeWatch(false));
  const { guard } = watch;
  const gate = host?.gate ?? createGate();
  const own = passesOn ? createGate() : gate;
  const inLane: LaneContext = {
    ...running,
    store: servers.forHandling(outages),
    ...atGates(own, passesOn ? undefined : guard.gate),
  };
  /** Messages of the source that lanes had taken when the worker stopped during a pause. */
  const paused: Item[] = [];
  const ofPool = new PoolShare(store.lanePool ?? store.driver, settings);
  let leavePool: () => void = ignore;
  const lanes: Lanes = createLanes(
    planFor,
    call === undefined ? work : (batch, lane) => call.messages.timed(() => work(batch, lane)),
    ofPool,
    () => feed.giveBackIfStalled(),
  );
  const due = call !== undefined && host === undefined ? new DueWatch() : undefined;
  const feed = new QueueFeed({
    context: running,
    lanes,
    router,
    isEnding,
    isScheduled: call !== undefined,
    wakeOthers: wakers.wakeAll,
    workerId: guard.workerId,
    leaseMs,
    // A schema's store ends with its worker, so it cannot renew the leases of other routes.
    share: host === undefined ? shareWithin(share, call) : createShare(),
    format: options.format,
    onSettled: told.onPendingSettled,
    isPolled: host !== undefined || watch.polls,
    report: host === undefined ? watch.report : undefined,
    due,
  });
  const { format } = options;
  // What cannot be read has no schema of its own, so the host has it.
  const rereader =
    format && host === undefined
      ? new Rereader({
          context: running,
          format,
          router,
          stopping: stopping.signal,
          isPolled: watch.polls,
          onStored: wakers.wakeAll,
        })
      : undefined;
  let acceptor: SourceAcceptor | undefined;

  const ofPause: PauseParts = { context: running, stopping: stopping.signal, givesBack, stash, lanes, feed };
  const watched: Watched = {
    context: running,
    router,
    wake: () => feed.wake(),
    offerTick: (tick) => feed.offerTick(tick),
    awaitsTick: () => feed.awaitsTick,
    reread: () => rereader?.wake(),
    retire,
  };

  function planFor(first: Item): LanePlan {
    const plan = context.sharing.plan(ofPool);
    return !passesOn && runsInGroup(guard, first)
      ? { ...plan, size: Math.min(settings.maxBatch, Math.max(largestGroup, context.pace.fitting)) }
      : plan;
  }

  function work(batch: Batch, lane: Lane): Promise<Batch | void> {
    return paused.length === 0 && !isPaused(ofPause) && batch[0]!.pending === undefined
      ? workThrough(batch, lane)
      : workPausedOrStored(batch, lane);
  }

  function workThrough(batch: Batch, lane: Lane): Promise<Batch | void> {
    return own.together(() =>
      passesOn
        ? workLane(inLane, batch, lane)
        : workGuarded(guard, inLane, { batch, lane, ofRoute: own, stopping: stopping.signal }),
    );
  }

  async function workPausedOrStored(batch: Batch, lane: Lane): Promise<Batch> {
    let left: Batch = [];
    const beganAt = performance.now();
    if (paused.length === 0 && (!isPaused(ofPause) || (await waitOutPause(ofPause, batch))))
      left = (await workThrough(batch, lane)) ?? [];
    else paused.push(...batch.filter((item) => isOfSource(item) && item.processed === undefined));
    // All messages without a key have one lane between them, however many others are free.
    const wasInTheWay = lane.isWanted() || hasRouteKey(batch[0]!.message);
    const time = { tookMs: performance.now() - beganAt, wasInTheWay };
    for (const item of batch) if (!left.includes(item)) feed.done(item, time);
    return left;
  }

  function keep(item: Item): void {
    acceptor ??= createSourceAcceptor(
      { ...running, store: servers.forStoring(outages) },
      stopping.signal,
      wakers.stored,
    );
    acceptor.submit(item);
  }

  function retire(error: InboxError): void {
    retired = error;
    stop();
    told.onRetired?.();
  }

  function stop(): void {
    stopping.abort();
    feed.stop();
  }

  return {
    context: running,
    asHost: { watch, gate, store: servers.forStoring(outages), isAway: () => outages.away() },
    isIdle: () => feed.isIdle,
    stopping: stopping.signal,
    async start() {
      leavePool = ofPool.reserve();
      if (host !== undefined) return context.pause.load(servers.learning()).then(() => feed.start());
      leaveOutage = context.outage.use();
      forget = wakers.add(
        () => watch.hint(),
        (stored) => feed.offer(stored),
      );
      if (call === undefined) context.upkeep.begin();
      await router.start();
      rereader?.start();
      if (call === undefined) webhooksOf(share).guard = guard;
      await watch.join(watched);
      await openSlots(servers.learning(), [name.consumer]);
      await context.pause.load(store);
      if (call !== undefined) await joinCall({ call, context, router }, stopping.signal);
      if (call !== undefined && rereader !== undefined) await call.until(call.messages, rereader.headStart());
      if (call?.messages.isUsedUp() === true) return;
      await feed.start();
      if (options.listen === true)
        stopListening = watch.listen(
          (onHint) => listen(store, name.consumer, () => onHint(store.schema)),
          () => watch.hint(),
        );
    },
    submit: (item) => (mode === "inline" ? lanes.submit(item) : keep(item)),
    keep,
    wake: () => feed.wake(),
    pendingInHand: () => feed.inHand,
    trouble: () => ({
      ...troubleIn(
        context,
        outages.isOutage() || (host === undefined && context.outage.problem !== undefined),
      ),
      transactions: context.sharing.health(),
    }),
    listening: () => stopListening !== undefined && watch.isListening,
    drained: () => rereader?.drained().then(() => feed.drained()) ?? feed.drained(),
    nothingDue: async () => call?.until(call.messages, () => stopping.signal.aborted || due!.isDone()),
    tellStores: async (tell) => void (await tell(store)),
    retired: () => retired,
    stop,
    async finish(giveBack) {
      const stored = acceptor?.finish(giveBack);
      const done = lanes.idle();
      const unstarted = lanes.takeUnstarted();
      for (const item of unstarted) feed.done(item);
      if (!(await within(done, call?.messages.graceMs(stopTimeoutMs) ?? stopTimeoutMs))) {
        interrupting.abort();
        // A statement that waits for a lock also holds up the ROLLBACK behind it.
        if (!(await within(done, Math.min(rollbackMs, (call?.closingMs ?? Infinity) / 3)))) ofLanes.cut();
      }
      await Promise.all([done, stored]);
      // Not earlier: what is in hand may still fail, and nobody may get a later message with its key before that.
      giveBack([...stash.takeAll(), ...paused, ...unstarted.filter(isOfSource)]);
    },
    async close() {
      stop();
      forget();
      leaveOutage();
      leavePool();
      stopListening?.();
      stopListening = undefined;
      await rereader?.close();
      if (host !== undefined) return feed.close();
      await (call === undefined
        ? context.upkeep.end(context.breakers)
        : context.upkeep.save(context.breakers));
      await feed.close();
      await watch.leave(watched);
    },
  };
}
