import { invalidOption } from "../errors.ts";
import { identityDigest } from "../message/identity.ts";
import { derivedEffectId, isDerivedEffectId } from "../outbox/effect-id.ts";
import { asLatestRuns } from "../outbox/timer-id.ts";
import { effectEnds } from "../store/effects/effect-results.ts";
import { findByWireId } from "../store/explain/by-wire-id.ts";
import { isFromOutbox } from "../store/queue/earlier-messages.ts";
import { effectsOfMessage } from "../store/explain/effects-of-message.ts";
import {
  findNames,
  findTraces,
  historyNames,
  mostFound,
  type AttemptRow,
  type IdentityFilter,
  type TraceName,
  type Traces,
} from "../store/explain/find-traces.ts";
import { historyOfMessages } from "../store/history/find-history.ts";
import { queueOf } from "../store/queue/queue-name.ts";
import { likelyEffects } from "../store/retention/find-effects.ts";
import type { Store } from "../store/store.ts";
import { readRouteNames, type RouteNames } from "../store/queue/route-names.ts";
import type { Redaction } from "./redact.ts";
import { ifAllowed, showHistory, showOpened, type ShownHistory } from "./show-history.ts";
import { waitingBody } from "../store/explain/waiting-body.ts";
import type { Unreadable } from "../store/history/history-row.ts";
import { effectCauses, type EffectCause } from "./effect-causes.ts";
import { holdingPauses, type HoldingPause, type PausesOf } from "./holding-pauses.ts";
import type { ShownBody } from "./show-entry.ts";
import { transaction } from "../store/connection.ts";
import type { EffectHistoryOutcome } from "../store/history/destination-history.ts";
import { resendWaits } from "../store/history/resend-effects.ts";
import type { SentKey } from "../message/key-forms.ts";
import { idempotencyKeysOf } from "./idempotency-keys.ts";
import { storedIdentity } from "./stored-identity.ts";

export { isDerivedEffectId };

/**
 * What became of a message or an effect.
 * - `applied`: the handler's changes are committed, or no handler took it (see `ignoredAt`). `sent`: the destination confirmed the effect.
 * - `superseded`: a newer version of its entity was applied while it waited, or its timer was set again or cancelled.
 * - `ready`, `scheduled`, `behind`: it waits. See `waitsFor`.
 * - `quarantined`: it needs a decision. `discarded`: someone decided not to process it.
 * - `failed`: attempts failed and it is not stored, so the broker delivers it again.
 * - `expired`: the effect was not sent in time. `cancelled`: it was cancelled before it arrived.
 * - `ambiguous`: it expired or was cancelled after an attempt that may have arrived.
 * - `unknown`: there is no trace of it.
 */
export type MessageState =
  | "applied"
  | "superseded"
  | "sent"
  | "ready"
  | "scheduled"
  | "behind"
  | "quarantined"
  | "discarded"
  | "failed"
  | "expired"
  | "cancelled"
  | "ambiguous"
  | "unknown";

/**
 * What something waits for. `worker`: no worker or relay has taken it. `slot`: a worker has leased its slot, or died and its
 * lease has not expired. `schedule`: the time of its next attempt. `key`: an earlier message with the same key. `decision`:
 * someone's decision about that message. `rate-limit`: the rate limit of its tenant.
 */
export type WaitsFor = "worker" | "slot" | "schedule" | "key" | "decision" | "rate-limit";

/** Everything that is known of one message or effect, as of one moment. Times are the database's. */
export interface Explanation extends Traces {
  /**
   * The route in which the message waits, or was last handled. Missing until a route of the consumer has run. Only the history keeps the route of a
   * message that was applied at its first attempt.
   */
  readonly route?: string | undefined;
  /** Where it stands now. */
  readonly state: MessageState;
  /** What it waits for besides its `pauses`. `undefined` unless it waits. */
  readonly waitsFor: WaitsFor | undefined;
  /** The pauses that must end before it is processed or sent. Missing without any. */
  readonly pauses?: readonly HoldingPause[] | undefined;
  /** Its payload and headers while it waits. Missing for the `effects` of a message. */
  readonly content?: WaitingContent | undefined;
  /** For an effect: its message, or up to five messages of its transaction. Missing if the tables do not tell. */
  readonly causedBy?: readonly EffectCause[] | undefined;
  /** Entries in quarantine that need a decision. An applied message has one if another payload arrived with its id. */
  readonly openEntries: readonly string[];
  /** The effects that were requested together with the message, at most 30. See their `requestedBy`. */
  readonly effects: readonly Explanation[];
  /**
   * Set for each of a message's `effects`. `message`: that message's handler requested it. `transaction`: the effect has an id of
   * yours, so it is only known that the message's transaction requested it. In a shared transaction, it may belong to another message.
   */
  readonly requestedBy?: "message" | "transaction" | undefined;
  /** Its rows in the history with their payloads, oldest first. There are several if two routes got it, or two payloads had its id. Missing without any. */
  readonly history?: readonly ShownHistory[] | undefined;
  /** For an effect: its rows in the history of its destination, with their payloads, oldest first. Missing without any. */
  readonly effectHistory?: readonly ShownHistory<EffectHistoryOutcome>[] | undefined;
  /** For an effect: its idempotency keys, as its last attempt has sent them. A key that an option of yours makes is not listed. Missing for the `effects` of a message. */
  readonly idempotencyKeys?: readonly SentKey[] | undefined;
  /** Set while a sent effect is queued again. Its state stays `sent`. */
  readonly resend?: "waiting" | "quarantined" | undefined;
  /** Set if the database role may not read the history. */
  readonly historyDenied?: boolean | undefined;
}

/** A message or an effect that waits, with sensitive parts redacted. */
export interface WaitingContent {
  /** The key that orders it among others, if it has one. */
  readonly key: string | undefined;
  /** Its type, if it has one. */
  readonly type: string | undefined;
  /** Its payload and headers. `undefined`: see `unreadable`. */
  readonly body: ShownBody | undefined;
  /** Why the body is missing. `key-missing`: this process lacks the payload key. `damaged`: it does not decrypt. */
  readonly unreadable: Unreadable | undefined;
}

/** Where the resend of a sent effect stands, in words. */
export const resendTexts = { waiting: "a resend waits", quarantined: "a resend is in quarantine" } as const;

/** Whether nothing but a pause is known to be in its way. */
export const waitsOnlyForPause = ({ pauses, waitsFor }: Explanation): boolean =>
  pauses !== undefined && (waitsFor === "slot" || waitsFor === "worker");

/** The file and line of its latest error that has them. */
export const errorPlaceOf = ({ attempts, quarantined, waiting }: Explanation): string | undefined =>
  waiting?.errorPlace ??
  [...attempts, ...quarantined.map((row) => ({ ...row, at: row.lastFailedAt }))]
    .sort((a, b) => a.at.getTime() - b.at.getTime())
    .findLast(({ errorPlace }) => errorPlace !== undefined)?.errorPlace;

/** Whether an attempt of an effect had no clear answer, and an operator has since recorded that it did not arrive. See `endDoubt`. */
export const isRuledOut = ({ destination }: Explanation, { outcome, code }: AttemptRow): boolean =>
  destination !== undefined && outcome === "failed" && (code === "not-arrived" || code === "crashed");

/** Whether it counts as applied only because a copy was ignored. */
export const isOnlyIgnored = ({ state, ledger, ignoredAt, history = [] }: Explanation): boolean =>
  state === "applied" &&
  ledger === undefined &&
  ignoredAt !== undefined &&
  history.every(({ outcome }) => outcome === "ignored");

/** Which message or effect: its id, and as much of the rest as you know. */
export interface ExplainRequest extends IdentityFilter {
  /** The id of the message or effect, or the `sha256-…` under which an effect was sent. */
  readonly id: string;
}

/**
 * What became of a message or an effect. With `producer`, and `consumer` or `destination`, it reads by keys and resolves with
 * one explanation, even for something unknown. With less it searches all tables for this id, and finds at most 50.
 * Payloads and the history are only read with a `redaction`.
 */
export async function explain(
  store: Store,
  request: ExplainRequest,
  redaction?: Redaction,
): Promise<readonly Explanation[]> {
  const { id, producer, tenant = "" } = request;
  const sentAs = await effectSentAs(store, request);
  if (sentAs !== undefined) return explain(store, sentAs, redaction);
  const exact = queueOf(request) !== undefined && producer !== undefined;
  const names = exact
    ? [{ ...request, producer, tenant }]
    : await (redaction === undefined ? findNames : allNames)(store, id, request);
  const ofDigest = names.length === 0 && (await effectSentAs(store, { ...request, id: `sha256-${id}` }));
  if (ofDigest) return explain(store, ofDigest, redaction);
  const all = await explainNamed(
    store,
    (await ifAllowed(withLatestRuns(store, names, request))) ?? names,
    redaction,
  );
  if (redaction === undefined) return all;
  if (exact && request.consumer !== undefined && all[0]?.state === "unknown") {
    const stored = await storedIdentity(store, request.consumer, { tenant, producer, id });
    if (stored.id !== id || stored.producer !== producer)
      return explain(store, { ...request, ...stored }, redaction);
  }
  return Array.fromAsync(all, async (one) => {
    const shown = await withContent(store, redaction, one);
    if (one.destination === undefined || one.state === "unknown") return shown;
    const causedBy = await effectCauses(store, one);
    const idempotencyKeys = await idempotencyKeysOf(store, one.destination, one);
    return { ...shown, idempotencyKeys, ...(causedBy.length > 0 && { causedBy }) };
  });
}

/** Names the latest run of each timer in place of its first, and adds that run's message. */
async function withLatestRuns(
  store: Store,
  names: readonly TraceName[],
  request: ExplainRequest,
): Promise<readonly TraceName[]> {
  const latest = await asLatestRuns(store, names);
  if (request.destination !== undefined) return latest;
  // A search among one consumer's messages has found no effects.
  const effects = names.filter(isFromOutbox).map(({ tenant, producer, id }) => {
    const [destination, ...rest] = producer.slice(1).split("@");
    return { destination, tenant, producer: rest.join("@"), id };
  });
  const ids = new Set([...latest, ...(await asLatestRuns(store, effects))].map(({ id }) => id));
  const later = [...ids].filter((id) => id.startsWith(`${request.id}#run-`));
  const found = await Array.fromAsync(later, (id) => findNames(store, id, request));
  return [...latest, ...found.flat().filter(isFromOutbox)];
}

/** The effect that its receiver knows by this id. It reads by indexes. */
export const effectSentAs = async (store: Store, request: ExplainRequest): Promise<TraceName | undefined> =>
  (await findByWireId(store, request, "traces")) ??
  (await ifAllowed(findByWireId(store, request, "history")));

async function withContent(store: Store, redaction: Redaction, one: Explanation): Promise<Explanation> {
  if (one.resend !== undefined && one.effectHistory !== undefined) return one;
  const stored = one.waiting !== undefined || one.inBundle ? await waitingBody(store, one) : undefined;
  if (stored === undefined) return one;
  return { ...one, content: { ...stored, ...showOpened(redaction, one, stored.body) } };
}

/** Explains messages and effects by their whole names, without `content` and `causedBy`. */
export async function explainNamed(
  store: Store,
  names: readonly TraceName[],
  redaction: Redaction | undefined,
): Promise<readonly Explanation[]> {
  const routes = await readRouteNames(store);
  const byQueue = new Map<string | undefined, PausesOf>();
  async function withPauses(one: Explanation): Promise<Explanation> {
    if (!["ready", "scheduled", "behind", "failed"].includes(one.state) && one.resend !== "waiting")
      return one;
    const pausesOf = byQueue.get(queueOf(one)) ?? (await holdingPauses(store, one));
    byQueue.set(queueOf(one), pausesOf);
    const pauses = pausesOf(one.waiting ?? one);
    return pauses.length === 0 ? one : { ...one, pauses };
  }
  const explanations: Explanation[] = [];
  for (const name of names) {
    const traced = withRoute(await explainOne(store, name), routes);
    const one = redaction === undefined ? traced : await withHistory(store, redaction, traced);
    const effects: Explanation[] = [];
    for (const effect of await effectsOf(store, one)) {
      const requestedBy = isDerivedEffectId(effect.id) ? "message" : "transaction";
      const own = await explainOne(store, effect);
      const kept = redaction === undefined ? own : await withEffectHistory(store, redaction, own);
      effects.push({ ...(await withPauses(kept)), requestedBy });
    }
    explanations.push({ ...(await withPauses(one)), effects });
  }
  return explanations;
}

/** `findNames`, and what only the history knows, because its id was not kept or has been deleted. */
export async function allNames(
  store: Store,
  id: string,
  filter: IdentityFilter,
): Promise<readonly TraceName[]> {
  const traced = await findNames(store, id, filter);
  const kept = await ifAllowed(historyNames(store, id, filter));
  const names = [...traced, ...(kept ?? [])];
  const byDigest = new Map(names.map((name) => [identityDigest(queueOf(name)!, name), name]));
  return [...byDigest.values()].slice(0, mostFound);
}

async function withEffectHistory(store: Store, redaction: Redaction, one: Explanation): Promise<Explanation> {
  const entries = await ifAllowed(historyOfMessages<EffectHistoryOutcome>(store, [one.digest]));
  if (entries === undefined) return { ...one, historyDenied: true };
  if (entries.length === 0) return one;
  const effectHistory = await Promise.all(entries.map((entry) => showHistory(redaction, entry)));
  if (one.state !== "unknown") return { ...one, effectHistory };
  // The history has outlived the id.
  const { outcome, mayHaveArrived } = effectHistory.at(-1)!;
  const isUnclear = mayHaveArrived && (outcome === "cancelled" || outcome === "expired");
  return { ...one, effectHistory, state: isUnclear ? "ambiguous" : outcome };
}

async function withHistory(store: Store, redaction: Redaction, one: Explanation): Promise<Explanation> {
  if (one.consumer === undefined) return withEffectHistory(store, redaction, one);
  const entries = await ifAllowed(historyOfMessages(store, [one.digest]));
  if (entries === undefined) return { ...one, historyDenied: true };
  if (entries.length === 0) return one;
  const history = await Promise.all(entries.map((entry) => showHistory(redaction, entry)));
  const last = history.findLast(({ outcome }) => outcome === "applied") ?? history.at(-1)!;
  const ignoredAt = one.ignoredAt ?? history.find(({ outcome }) => outcome === "ignored")?.handledAt;
  // Without a row in the ledger, only the history tells that the last attempt succeeded.
  const isLatest = one.attempts.every(({ at }) => at <= last.handledAt);
  const state = ["unknown", "failed"].includes(one.state) && isLatest ? "applied" : one.state;
  const route = state === "applied" ? last.route : (one.route ?? last.route);
  return { ...one, state, route, history, ...(ignoredAt && { ignoredAt }) };
}

/**
 * The effects of an applied message. If its route keeps no ids, the time of its transaction is unknown. Then only effects whose ids follow from
 * the message's are found, by trying the destinations and producers that are in use.
 */
async function effectsOf(store: Store, one: Explanation): Promise<readonly TraceName[]> {
  if (one.ledger?.processedAt !== undefined) return effectsOfMessage(store, one);
  if (one.state !== "applied" || isOnlyIgnored(one)) return [];
  const ids = Array.from({ length: 30 }, (_, index) => derivedEffectId(one.digest, index));
  const find = (reachesHistory: boolean) =>
    transaction(store, (tx) => likelyEffects(tx, { digests: [], tenant: one.tenant, reachesHistory }, ids));
  const found = (await ifAllowed(find(true))) ?? (await find(false));
  return ids.flatMap((id) => found.filter((effect) => effect.id === id));
}

function withRoute(one: Explanation, routes: RouteNames): Explanation {
  const { consumer } = one;
  if (consumer === undefined) return one;
  const waiting = one.waiting && routes.add({ ...one.waiting, source: one.waiting.source ?? "" });
  const quarantined = one.quarantined.map(routes.add);
  const attempts = one.attempts.map((attempt) => {
    const { consumer: _, ...named } = routes.add({ ...attempt, consumer });
    return named;
  });
  // A conflict is another payload, which may have come through another route.
  const own = quarantined.filter(({ code }) => code !== "payload-conflict");
  const { route } = [...attempts, ...own, waiting].findLast((row) => row?.route !== undefined) ?? {};
  return { ...one, waiting, quarantined, attempts, ...(route !== undefined && { route }) };
}

async function explainOne(store: Store, name: TraceName): Promise<Explanation> {
  const queue = queueOf(name);
  if (queue === undefined) throw invalidOption("Give a consumer or a destination.");
  const digest = identityDigest(queue, name);
  const traces = await findTraces(store, name, digest);
  const openEntries = traces.quarantined.filter(({ status }) => status === "open").map(({ id }) => id);
  let state = stateOf(traces, openEntries.length > 0);
  // A resend may have expired, or its attempts may have pushed the confirmation out of the list.
  if (name.destination !== undefined && state !== "sent" && traces.attempts.length > 0) {
    const [end] = await effectEnds(store, [{ ...name, destination: name.destination, digest }]);
    if (end?.outcome === "ambiguous" || end?.outcome === "sent") state = end.outcome;
  }
  const isStored = traces.waiting !== undefined || openEntries.length > 0;
  const isResent =
    state === "sent" && isStored && (await transaction(store, (tx) => resendWaits(tx, digest)));
  const resend: Explanation["resend"] = traces.waiting === undefined ? "quarantined" : "waiting";
  return {
    ...traces,
    state,
    waitsFor: waitsForOf(traces),
    openEntries,
    effects: [],
    ...(isResent && { resend }),
  };
}

function stateOf(traces: Traces, open: boolean): MessageState {
  const { ledger, requestedAt, inBundle, attempts, waiting, log } = traces;
  if (ledger?.processedAt !== undefined) return ledger.handlerVersion === "" ? "superseded" : "applied";
  if (log?.passed === true) return "applied";
  const end = attempts.findLast(({ outcome }) => outcome === "sent" || outcome === "expired");
  if (end?.outcome === "sent") return "sent";
  if (end !== undefined) return "expired";
  if (attempts.some(({ code }) => code === "cancelled")) return "cancelled";
  if (waiting !== undefined) return isBehind(waiting) ? "behind" : waiting.state;
  if (open) return "quarantined";
  if (inBundle) return "ready";
  // The id stays when a discarded body is deleted.
  if (ledger !== undefined || requestedAt !== undefined) return "discarded";
  const { ignoredAt } = traces;
  if (ignoredAt !== undefined && attempts.every(({ at }) => at < ignoredAt)) return "applied";
  return attempts.length > 0 ? "failed" : "unknown";
}

const isBehind = ({ state, awaitsEarlier, headId }: NonNullable<Traces["waiting"]>): boolean =>
  state === "behind" || (awaitsEarlier === true && headId !== undefined);

function waitsForOf({ at, waiting }: Traces): WaitsFor | undefined {
  if (waiting === undefined) return undefined;
  const { state, dueAt, headEntry, workerId, leaseExpired } = waiting;
  if (isBehind(waiting)) return headEntry === undefined ? "key" : "decision";
  if (waiting.rateLimited) return "rate-limit";
  if (state === "scheduled" && dueAt !== undefined && dueAt > at) return "schedule";
  return workerId === undefined || leaseExpired === true ? "worker" : "slot";
}
