// An ignored message has not used up its id. So it goes to its route as the sender's repeat would, and the claim lets only one of them through.
import { codeOf, invalidOption } from "../errors.ts";
import type { Processed } from "../message/outcome.ts";
import { eventOf } from "../message/copy-name.ts";
import { notesOf } from "../message/create-message.ts";
import { identityDigest } from "../message/identity.ts";
import type { Message } from "../message/message.ts";
import { hasPayload } from "../message/same-payload.ts";
import { showValue } from "../util/show-value.ts";
import { DigestSet } from "../operate/digest-set.ts";
import { Confirmed } from "../operate/replay/confirmed.ts";
import { findGaps, startOf } from "../operate/replay/history-gaps.ts";
import {
  historyEntries,
  historyMessages,
  type KeptMessage,
  type RouteHistory,
} from "../operate/replay/history-messages.ts";
import { decidedIn, placesOf } from "../operate/replay/originals.ts";
import { transaction } from "../store/connection.ts";
import type { HistoryFilter } from "../store/history/find-history.ts";
import { amendDecision, insertDecision, noteProgress, type Decider } from "../store/quarantine/decision.ts";
import { databaseTime, findRecordsOf } from "../store/replay/find-records.ts";
import {
  checkedRange,
  historyOfRoute,
  isIgnoredBy,
  type HistoryRange,
  type RouteInSchema,
} from "./replay-history.ts";

/**
 * What became of ignored messages. `stillIgnored`: the route does not take them. `known`: their id was applied, stored or discarded, in
 * any shape and by any route. `waiting`: stored behind their key. `failed` and `heldBack` behind a failed one: they stay ignored.
 */
export type ApplyCounts = typeof noCounts;

const noCounts = {
  applied: 0,
  stillIgnored: 0,
  known: 0,
  erased: 0,
  superseded: 0,
  waiting: 0,
  late: 0,
  quarantined: 0,
  failed: 0,
  heldBack: 0,
};

/** The ignored messages of a route, up to the moment at which this was made. */
export interface IgnoredMessages {
  /** How many the handler would get. */
  readonly wouldRun: number;
  /** Why the others are left out. */
  readonly leftOut: ApplyCounts;
  /** What the history may lack in that time, such as messages that were ignored before it began. */
  readonly gaps: readonly string[];
  /** When the history begins, if the cleanup has deleted from it and the range has no start. */
  readonly start: Date | undefined;
  /** Records the decision, and gives the handler only messages that `wouldRun` has counted. It ends at once if the route is paused. */
  apply(decider: Decider, warn: (text: string) => void): Promise<ApplyReport>;
}

export interface ApplyReport extends ApplyCounts {
  readonly decision: string;
  readonly paused: boolean;
  /** Messages that match now and were not counted. They stay ignored. */
  readonly uncounted: number;
}

/** Counts the ignored messages of a route. Rejects with `invalid-option`, or if one of them cannot be decrypted. */
export async function findIgnored(place: RouteInSchema, given: HistoryRange): Promise<IgnoredMessages> {
  const { route, store } = place;
  const { consumer } = route.options;
  // Without ids, only the history remembers that a message has been applied.
  if (route.definition.history === undefined)
    throw invalidOption(`The route ${route.name} has no history in this module. Give it the option history.`);
  const { from: since, until, type } = checkedRange({ history: given });
  const history = await historyOfRoute(consumer, place);
  const endNow = async (): Promise<Date> =>
    new Date(Math.min((await databaseTime(store)).getTime() + 1, until?.getTime() ?? Infinity));
  const filter = { outcome: "ignored", since, until: await endNow() } as const;
  const chosen = (counts: ApplyCounts, end: Date): AsyncIterable<Message> =>
    choose({ ...place, history }, { ...filter, type, until: end }, counts);
  const leftOut = { ...noCounts };
  const confirmed = new Confirmed();
  for await (const message of chosen(leftOut, filter.until)) confirmed.add(message, true);
  const wouldRun = confirmed.unmet;
  // An erased row has no type any more.
  for await (const _ of historyEntries(history, filter, { erased: "only" })) leftOut.erased++;

  async function apply(decider: Decider, warn: (text: string) => void): Promise<ApplyReport> {
    // These messages have no offset any more, and an operator's command sends no dead letters.
    const hasOffsets = route.options.protect?.kind === "offsets";
    const changes = {
      route: { ...route.options.route, deadLetters: undefined },
      ...(hasOffsets && { protect: undefined }),
    };
    const engine = hasOffsets || route.definition.deadLetters ? route.engineWith(changes) : route.engine;
    const subject = {
      consumer,
      history: "ignored",
      route: route.name,
      type,
      since,
      until,
      confirmed: wouldRun,
      progress: { done: 0, left: wouldRun },
    };
    const decision = await transaction(store, (tx) =>
      insertDecision(tx, decider, { kind: "apply", queue: consumer, subject }),
    );
    const counts = { ...noCounts, erased: leftOut.erased };
    const failedKeys = new Set<string>();
    let paused = false;
    let notedAt = performance.now();
    // It reads up to the present, because a counted message has a later time if its sender has repeated it since.
    for await (const message of chosen(counts, await endNow())) {
      if (performance.now() - notedAt > 250) {
        await noteProgress(store, decision, { done: counts.applied, left: confirmed.unmet });
        notedAt = performance.now();
      }
      if (!confirmed.admits(message)) continue;
      const key = message.key === undefined ? undefined : `${message.tenant}\0${message.key}`;
      if (key !== undefined && failedKeys.has(key)) {
        counts.heldBack++;
        continue;
      }
      const processed = (await engine.processBatch([message]))[0]!;
      if ((paused = codeOf(processed.error) === "consumer-paused")) break;
      const fate = (await isPassedOver(history, message)) ? "stillIgnored" : fateOf(processed);
      counts[fate]++;
      if (fate !== "failed") continue;
      if (key !== undefined) failedKeys.add(key);
      if (counts.failed <= 10)
        warn(`${showValue(message.id)} was not applied: ${engine.log.textOf(processed.error)}`);
    }
    await amendDecision(store, decision, { appliedFromHistory: counts.applied });
    const unapplied = counts.failed + counts.heldBack + (paused ? confirmed.unmet + 1 : 0);
    await noteProgress(store, decision, { done: counts.applied, left: unapplied });
    return { decision, ...counts, paused, uncounted: confirmed.uncounted };
  }
  const start = since ? undefined : await startOf(history);
  // A gap stops nothing here, so it must not cost a reading of the whole ledger.
  const gaps = await findGaps(history, {
    from: since ?? start,
    until: filter.until,
    withIgnored: true,
    sample: 2_000,
  });
  return { wouldRun, leftOut, gaps, start, apply };
}

/** Yields the messages that the handler should get, each event once, and counts the others. */
async function* choose(
  { route, history }: RouteInSchema & { readonly history: RouteHistory },
  filter: HistoryFilter,
  counts: ApplyCounts,
): AsyncGenerator<Message> {
  const seen = new DigestSet();
  const isFirst = (message: Message): boolean => seen.add(identityDigest("", eventOf(message)));
  for await (const all of historyMessages(history, filter)) {
    const group = all.filter(
      (kept): kept is KeptMessage & { message: Message } => kept.message !== undefined,
    );
    const messages = group.map(({ message }) => message);
    const known = await findKnown(history, messages);
    for (const { message, settled } of group) {
      if (settled.length > 0 || known.has(message) || notesOf(message)?.wasAppliedElsewhere === true)
        counts.known++;
      else if (isIgnoredBy(route, route.definition.handler, message)) counts.stillIgnored++;
      else if (isFirst(message)) yield message;
      else counts.known++;
    }
  }
}

/** The messages whose event the consumer has taken or decided about, under any of its names. A decision outlives the id. */
async function findKnown(
  { store, names, home }: RouteHistory,
  messages: readonly Message[],
): Promise<ReadonlySet<Message>> {
  const payloads = messages.map((): Parameters<typeof hasPayload>[1][] => []);
  for (const place of placesOf(store, names, home)) {
    for (const consumer of place.names)
      for (const [at, record] of (await findRecordsOf(place.store, { consumer }, messages)).entries())
        payloads[at]!.push(...(record?.payloads ?? []));
    for (const [at, decided] of (await decidedIn(place, messages)).entries())
      payloads[at]!.push(
        ...decided.flatMap(({ open, repaired, discarded }) => [...open, ...repaired, ...discarded]),
      );
  }
  return new Set(messages.filter((message, at) => payloads[at]!.some((one) => hasPayload(message, one))));
}

/** Whether the handler, or a `byType` inside it, has ignored the message. A wrapper that did work has taken it nevertheless. */
async function isPassedOver(history: RouteHistory, message: Message): Promise<boolean> {
  const { ignored, hasHandler, isDeclined } = notesOf(message) ?? {};
  if (isDeclined === true) return true;
  return ignored === true && hasHandler !== true && (await findKnown(history, [message])).size === 0;
}

function fateOf({ outcome, waitsFor }: Processed): keyof ApplyCounts {
  if (outcome === "applied" || outcome === "superseded" || outcome === "late") return outcome;
  if (outcome === "rejected" || outcome === "conflict") return "quarantined";
  if (outcome === "stored" && waitsFor !== undefined) return "waiting";
  return outcome === "stored" || outcome === "duplicate" ? "known" : "failed";
}
