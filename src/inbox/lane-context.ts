import type { StandardSchemaV1 } from "@standard-schema/spec";
import { alarmFrom } from "../doctor/alarm.ts";
import { trueOrFalse } from "../options/known-options.ts";
import { fingerprintMode } from "../message/fingerprint.ts";
import type { RejectedMessage } from "../message/message.ts";
import { createGate } from "../queue/gate.ts";
import { RecentOutcomes } from "../queue/recent-outcomes.ts";
import type { IdWatch } from "../observe/id-watch.ts";
import { checkStore } from "../store/check-store.ts";
import { storeWith } from "../store/transaction/orm-transaction.ts";
import type { ConsumerName, Store } from "../store/store.ts";
import type { Witness } from "../store/witness.ts";
import { Upkeep } from "./maintenance/upkeep.ts";
import { answerCaller } from "./failure/answer-caller.ts";
import type { FailurePolicy } from "./failure/failure-policy.ts";
import { Suspects } from "./crash/suspects.ts";
import { createHandlerUsage, type HandlerUsage } from "./handlers/handler-usage.ts";
import { createIdentify, type Identify } from "./identify.ts";
import { InFlight } from "./in-flight.ts";
import type { Limits } from "./limits.ts";
import { protectionFrom, settingsFrom, type InboxOptions, type InboxSettings } from "./options.ts";
import type { Processed } from "./outcome.ts";
import { OutcomeTally } from "./report/outcome-tally.ts";
import { Pace } from "./worker/pace.ts";
import type { Protection } from "./protection.ts";
import { Sharing } from "./sharing/sharing.ts";
import { watchIds } from "./report/watch-ids.ts";
import { HandlerBreakers } from "./breaker/handler-breaker.ts";
import { Pause } from "./worker/pause.ts";
import { noSource } from "./routing/source-names.ts";

/**
 * What every step of the inbox shares. As first made, it serves calls such as `process`. Others copy it and replace parts: a run
 * `afterOutage`; a worker `signal`, `waitForStore` and `failures`, among others; the crash guard `alone` and `aside`.
 */
export interface LaneContext {
  readonly store: Store;
  readonly name: ConsumerName;
  /** The source of the messages that arrive. */
  readonly source: string;
  readonly settings: InboxSettings;
  readonly pause: Pause;
  /** Tell a broken handler from bad messages. */
  readonly breakers: HandlerBreakers;
  readonly payloadSchema: StandardSchemaV1 | undefined;
  readonly identify: Identify;
  readonly pace: Pace;
  readonly inFlight: InFlight;
  /** Warns if handlers seem to write outside their transaction. */
  readonly usage: HandlerUsage;
  /** Decides which messages share a transaction. */
  readonly sharing: Sharing;
  /** What the last claim said about the consumer. */
  readonly lastClaim: { keysParked: boolean };
  /** Tells whether nearly all messages fail, for `health`. */
  readonly recent: RecentOutcomes;
  /** Decides what happens to messages that cannot be handled now. */
  readonly failures: FailurePolicy;
  readonly upkeep: Upkeep;
  readonly tally: OutcomeTally;
  /** Notices if the ids of a producer are wrong. */
  readonly ids: IdWatch;
  /**
   * Called when the database is away. Resolves with true when it is back and the same messages should be
   * tried again, and with false if they should be answered `failed`.
   */
  readonly waitForStore: (error: unknown) => Promise<boolean>;
  /** Called when the database answers again. Another server may have taken over. Resolves with false if it is away again. */
  readonly afterOutage: () => Promise<boolean>;
  /** Aborted when handlers must stop now. */
  readonly signal: AbortSignal | undefined;
  readonly suspects: Suspects;
  /** Runs the work while nothing else runs in this worker. */
  readonly alone: <T>(work: () => Promise<T>) => Promise<T>;
  /** Waits for something. Work that must run alone may run meanwhile. */
  readonly aside: <T>(wait: () => Promise<T>) => Promise<T>;
  /** A connection beside a suspect, while it runs. */
  readonly witness: Witness | undefined;
  /** Deliveries with many copies in conflict. Each is kept once for all of its copies. */
  readonly wholes: WeakMap<RejectedMessage, Promise<Processed<never>>>;
  /** Whether it only holds messages for other schemas. Those alone know which payload of an id came first. */
  readonly isStandIn?: boolean | undefined;
  /** Whether storing is the whole job, so that a stored message is a success. */
  readonly onlyStores?: boolean | undefined;
}

/** The same context for `acceptFrom`. Its health is its own, or what it stores would hide a broken handler of the same inbox. */
export const storingOnly = (context: LaneContext): LaneContext => ({
  ...context,
  onlyStores: true,
  recent: new RecentOutcomes(),
});

/** The same context with another protection, for one `run` or `work`. Throws `invalid-option`. */
export function withProtection(context: LaneContext, protect: Protection | undefined): LaneContext {
  if (protect === undefined) return context;
  const { settings } = context;
  const order = protect.kind === "versions" ? undefined : settings.order;
  return { ...context, settings: { ...settings, ...protectionFrom({ ...settings, order, protect }) } };
}

/** Checks the options, and makes the context for calls such as `process`: what fails is answered to the caller. */
export function createContext(
  options: InboxOptions<StandardSchemaV1 | undefined>,
  limits: Limits,
): LaneContext {
  const settings = settingsFrom(options, limits);
  const { consumer } = options;
  checkStore(options.store);
  const store = storeWith(options.store, settings.orm, (text) => settings.log.warnOnce(text));
  const mode = fingerprintMode(options.fingerprint);
  const { log } = settings;
  store.driver.warnThrough?.((text) => log.warnOnce(text));
  const pace = new Pace(settings, limits.slowStart);
  const tally = new OutcomeTally({ store, consumer, everyMs: limits.tallyEveryMs, log });
  const ids = watchIds({ consumer, tally, log });
  const upkeep = new Upkeep({
    ids,
    store,
    consumer,
    tally,
    retentionMs: settings.retentionMs,
    pace: limits.cleanup,
    lookEveryMs: limits.progressEveryMs,
    log,
    alarm: alarmFrom(store, options.onProblem, log),
  });
  return {
    store,
    name: { consumer, handlerVersion: options.handlerVersion ?? "1" },
    settings,
    source: noSource,
    pause: new Pause(store, consumer, log),
    breakers: new HandlerBreakers(settings.retry.maxOutageMs),
    payloadSchema: options.payloadSchema,
    identify: createIdentify(
      consumer,
      mode,
      settings.idTimeOf,
      trueOrFalse("keepOrigin", options.keepOrigin, false),
    ),
    pace,
    inFlight: new InFlight(),
    usage: createHandlerUsage(consumer, settings.log),
    lastClaim: { keysParked: false },
    sharing: new Sharing(settings, pace),
    recent: new RecentOutcomes(),
    failures: answerCaller,
    upkeep,
    tally,
    ids,
    async waitForStore() {
      upkeep.storeWasAway();
      return false;
    },
    async afterOutage() {
      upkeep.storeWasAway();
      return true;
    },
    signal: undefined,
    suspects: new Suspects(),
    alone: createGate().alone,
    aside: (wait) => wait(),
    witness: undefined,
    wholes: new WeakMap(),
  };
}
