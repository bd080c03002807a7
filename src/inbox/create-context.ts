import { Alarm } from "../doctor/alarm.ts";
import { fingerprintMode } from "../message/fingerprint.ts";
import { createGate } from "../queue/gate.ts";
import { RecentOutcomes } from "../queue/recent-outcomes.ts";
import { storeWith } from "../store/transaction/orm-transaction.ts";
import { KeyOwners } from "./attempt/key-owners.ts";
import { Upkeep } from "./maintenance/upkeep.ts";
import { Suspects } from "./crash/suspects.ts";
import { DroppedWork } from "./handlers/dropped-work.ts";
import { createHandlerUsage } from "./handlers/handler-usage.ts";
import { createIdentify } from "./identify.ts";
import { InFlight } from "./in-flight.ts";
import { settingsFrom, type EngineOptions, type InboxSettings, type SchemaOptions } from "./options.ts";
import { OutcomeTally } from "./report/outcome-tally.ts";
import { Pace } from "./worker/pace.ts";
import { Sharing } from "./sharing/sharing.ts";
import { watchIds } from "./report/watch-ids.ts";
import { HandlerBreakers } from "./breaker/handler-breaker.ts";
import { Pause } from "./worker/pause.ts";
import type { LaneContext } from "./lane-context.ts";
import type { Share } from "./share.ts";

/** Checks the options, and makes the context for calls such as `process`: what fails is answered to the caller. */
export function createContext(
  options: SchemaOptions,
  { role, outage }: Pick<LaneContext, "role" | "outage">,
  share: Share,
): LaneContext {
  const settings = settingsFrom(options);
  const { consumer } = options;
  const store = storeWith(options.store, settings.orm, (text) => settings.log.warnOnce(text));
  const mode = fingerprintMode(options.fingerprint);
  const { log, limits } = settings;
  store.driver.warnThrough?.((text) => log.warnOnce(text));
  for (const text of settings.orm?.warnings(store.schema) ?? []) share(text, () => log).warnOnce(text);
  const pace = new Pace(settings, limits.slowStart);
  const keyOwners = new KeyOwners(consumer, settings.formerConsumer);
  const breakers = new HandlerBreakers(settings, { store, queue: consumer, log });
  const { pause, tally, ids, upkeep } = share(`upkeep ${store.schema}`, () =>
    upkeepOf(options, { store, role }, settings),
  );
  return {
    store,
    name: { consumer, handlerVersion: options.handlerVersion ?? "1" },
    keyOwners,
    settings,
    role,
    pause: pause.ofRoute(settings.route.name),
    breakers,
    payloadSchema: options.payloadSchema,
    identify: createIdentify(consumer, mode, settings.idTimeOf, options.keepOrigin ?? false),
    pace,
    inFlight: new InFlight(),
    usage: createHandlerUsage(consumer, settings.log),
    dropped: new DroppedWork(settings),
    lastClaim: { keysParked: false },
    sharing: new Sharing(settings, pace, keyOwners),
    recent: new RecentOutcomes(undefined, () => outage.endedAt),
    keeper: undefined,
    upkeep,
    outage,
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

/** Makes what a consumer has once in a schema, however many routes it has. */
function upkeepOf(
  { consumer, onProblem }: EngineOptions,
  { store, role }: Pick<LaneContext, "store" | "role">,
  { log, limits, route, formerConsumer, retentionMs }: InboxSettings,
): Pick<LaneContext, "pause" | "tally" | "ids" | "upkeep"> {
  // A detour has the name of a consumer, but must not report routes.
  const watch = role === "detour" ? undefined : route.watch;
  const tally = new OutcomeTally({ store, consumer, everyMs: limits.tallyEveryMs, log, watch });
  const ids = watchIds(consumer, tally, log);
  const upkeep = new Upkeep({
    ids,
    store,
    consumer,
    formerConsumer,
    tally,
    retentionMs,
    pace: limits.cleanup,
    lookEveryMs: limits.progressEveryMs,
    log,
    alarm: onProblem && new Alarm({ store, onProblem, log }),
  });
  return { pause: new Pause(store, consumer, log), tally, ids, upkeep };
}
