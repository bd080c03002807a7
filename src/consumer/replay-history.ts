import { InboxError, invalidOption, unlessThrown } from "../errors.ts";
import { ignoresType } from "../inbox/handlers/ignoring.ts";
import type { Message } from "../message/message.ts";
import { refuseOption } from "../util/options/refuse-option.ts";
import { senderIn } from "../message/senders/sender.ts";
import { showValue, showList } from "../util/show-value.ts";
import { deletedFrom, findGaps } from "../operate/replay/history-gaps.ts";
import {
  historyEntries,
  historyMessages,
  openMessage,
  type KeptMessage,
  type RouteHistory,
} from "../operate/replay/history-messages.ts";
import { historySource, type HistoryPart } from "../operate/replay/history-source.ts";
import type { ReplayTarget } from "../operate/replay/policy.ts";
import type { ReplaySource } from "../operate/replay/replay-source.ts";
import { unknownType } from "../operate/show-history.ts";
import { anything, checkOptions, mustBe } from "../util/options/option-rules.ts";
import { historySources, type HistoryFilter } from "../store/history/find-history.ts";
import type { Home } from "../store/many-schemas/home.ts";
import { lineageOf } from "../store/replay/find-decisions.ts";
import { databaseTime } from "../store/replay/find-records.ts";
import type { Store } from "../store/store.ts";
import type { OpenRoute } from "./open-route.ts";

/** A part of a route's history. The times are those at which messages were applied or ignored. */
export interface HistoryRange {
  /** Only what was handled at this time or later. Default: from the beginning. */
  readonly from?: Date | undefined;
  /** Only what was handled before this time. Default: the start of the replay. */
  readonly until?: Date | undefined;
  /** Only messages of this type. Default: all. */
  readonly type?: string | undefined;
}

/**
 * The history as the source of a replay.
 *
 * @remarks
 * It works for a route without ids too. If one id came with two payloads, such as a thin and a full event, the replay gets
 * the payload that was applied. If the replay's route ignores that payload, it gets the other.
 */
export interface FromHistory {
  /** `true` for all of it. */
  readonly history: true | HistoryRange;
}

/** A route in one schema. */
export interface RouteInSchema {
  readonly route: OpenRoute;
  readonly store: Store;
  readonly home: Home | undefined;
}

interface HistoryParts extends RouteInSchema {
  readonly routes: readonly OpenRoute[];
  readonly target: ReplayTarget;
  /** The handler that takes the place of the route's. */
  readonly handler: unknown;
  /** Whether the module declares the consumer that the replay builds. */
  readonly isOwn: boolean;
  readonly allowDoubts: boolean | undefined;
  readonly warn: (text: string) => void;
}

/** A transaction writes its row a moment before it commits. A checkpoint stays this far behind, so that it passes no row unseen. */
const commitMs = 60_000;

/** Finds the history that a consumer has kept for a route. */
export async function historyOfRoute(
  consumer: string,
  { route, store, home }: RouteInSchema,
): Promise<RouteHistory> {
  const [names = []] = await lineageOf(store, consumer, home?.store);
  const sender = senderIn(route.definition.webhook) && route.format;
  const keepsIds = (route.options.protect?.kind ?? "ids") === "ids";
  return {
    store,
    home: home?.store,
    names,
    sources: route.names,
    keepsIds,
    sender,
    aliases: route.format?.producerAliases,
  };
}

/** Whether a route ignores a message, as far as that is known before its handler runs. The inbox reports an `ignore` that throws. */
export function isIgnoredBy({ ignore }: OpenRoute, handler: unknown, message: Message): boolean {
  // Only the type counts. A dead letter that was ignored would otherwise block its key in a rebuild.
  return unlessThrown(() => ignore?.(message) === true || ignoresType(handler, message.type)) ?? false;
}

/** Makes the source, which ends at `until`. Rejects with `replay-refused` if the replay may miss messages. */
export async function historyFor(
  given: FromHistory,
  parts: HistoryParts,
): Promise<ReplaySource & { readonly until: Date }> {
  const { route, store, target, allowDoubts, warn } = parts;
  const range = checkedRange(given);
  if (target.of === undefined)
    throw invalidOption("Name the consumer whose history is read, with --of, or with of in the policy.");
  const history = await historyOfRoute(target.of, parts);
  const isCorrection = target.kind === "compensate";
  // The plan and the run end at the same time, however much the service applies meanwhile.
  const now = (await databaseTime(store)).getTime() + 1;
  const { from, type } = range;
  const until = new Date(Math.min(now, range.until?.getTime() ?? now));
  const whose = `The history of the route ${route.name} in ${showValue(target.of)}`;
  function doubt(gaps: readonly string[]): void {
    const text = `${whose} is not complete. ${gaps.join(" ")}`;
    if (allowDoubts === true) return warn(text);
    throw new InboxError(
      "replay-refused",
      `${text} Replay in three runs: the history up to that time with --until, that time from another source, and the rest with --since. To go on without those messages, ` +
        "add --allow-doubts, or allowDoubts in code.",
    );
  }
  const filter: HistoryFilter = { since: from, until, outcome: isCorrection ? "applied" : undefined };
  const period = { from, until, withIgnored: !isCorrection, appliedBy: target.appliedBy };
  const gaps = [...(await findGaps(history, period)), ...(await otherNames(history, filter, parts))];
  if (gaps.length > 0) doubt(gaps);
  await warnOfErased(history, filter, (text) => warn(`${whose} ${text}`));
  const unknown = history.home === undefined ? await unknownType(store, { type }) : undefined;
  if (unknown !== undefined) warn(unknown.join(" "));

  async function* read(after: string | undefined): AsyncGenerator<HistoryPart> {
    for await (const group of historyMessages(history, { ...filter, type }, after)) {
      const messages: Message[] = [];
      for (const kept of group) if (await isWanted(kept, parts)) messages.push(kept.message!);
      yield {
        messages,
        cursor: group.findLast(({ row }) => row.handledAt.getTime() < now - commitMs)?.row.cursor,
      };
    }
    // The cleanup may have overtaken the reader.
    const deleted = await deletedFrom(history, period);
    if (deleted !== undefined && !gaps.includes(deleted)) doubt([deleted]);
  }
  const limits = [
    from && `from ${from.toISOString()}`,
    range.until && `until ${range.until.toISOString()}`,
    type && `of type ${type}`,
  ];
  return { ...historySource([`history:${target.of}`, ...limits.filter(Boolean)].join(" "), read), until };
}

const aTime = mustBe("a date from 1970 on", (value) => value instanceof Date && value.getTime() >= 0);

/** Throws `invalid-option`. */
export function checkedRange(given: FromHistory): HistoryRange {
  checkOptions("source.", given, { history: anything });
  const range = given.history === true ? {} : given.history;
  if (typeof range !== "object" || range === null)
    refuseOption("source.history must be true, or { from, until, type }", range);
  checkOptions<HistoryRange>("source.history.", range, {
    from: aTime,
    until: aTime,
    type: mustBe("a text that is not empty", (value) => typeof value === "string" && value !== ""),
  });
  const { from, until } = range;
  if (from && until && from >= until) throw invalidOption("The start of the range must be before its end.");
  return range;
}

/** Of two shapes under one id, the one that was applied counts, unless the route of the replay ignores it. */
async function isWanted(
  { row, message, settled }: KeptMessage,
  { route, handler, isOwn }: HistoryParts,
): Promise<boolean> {
  if (message === undefined || row.outcome === "applied") return message !== undefined;
  const own = handler ?? (isOwn ? route.definition.handler : undefined);
  // The history of the next version needs these messages too.
  if (isIgnoredBy(route, own, message) && !(isOwn && route.definition.history)) return false;
  for (const other of settled) {
    const shape = await openMessage(other);
    if (shape === undefined) return false;
    // The same shape is a duplicate if the replay of the other route has taken it.
    if (other.row.fingerprint === row.fingerprint) continue;
    if (!route.names.includes(other.row.source) || !isIgnoredBy(route, own, shape)) return false;
  }
  return true;
}

/** An erased row has no type, so it counts whatever type is asked for. */
async function warnOfErased(
  history: RouteHistory,
  filter: HistoryFilter,
  warn: (text: string) => void,
): Promise<void> {
  const ids: string[] = [];
  let count = 0;
  for await (const { row } of historyEntries(history, filter, { erased: "only" }))
    if (count++ < 20) ids.push(showValue(row.messageId));
  if (count > 0)
    warn(
      `has ${count} erased ${count === 1 ? "message" : "messages"}, which the replay leaves out: ${showList(ids, 20, count)}.`,
    );
}

/** Warns of the history of other routes. Returns a finding for each name that the original itself does not declare any more. */
async function otherNames(
  history: RouteHistory,
  filter: HistoryFilter,
  { routes, isOwn, target, warn }: HistoryParts,
): Promise<readonly string[]> {
  const findings: string[] = [];
  for (const { consumer, source } of await historySources(history.store)) {
    if (!history.names.includes(consumer) || history.sources.includes(source)) continue;
    if ((await historyEntries({ ...history, sources: [source] }, filter, {}).next()).done === true) continue;
    const other = routes.find(({ names }) => names.includes(source));
    const text = `${showValue(consumer)} also has a history under the name ${showValue(source)}.`;
    if (other === undefined)
      findings.push(`${text} If it belongs to this route, add that name to its formerNames.`);
    else if (target.kind !== "compensate")
      warn(`${text} This replay leaves it out, so replay the route ${other.name} too.`);
  }
  // A new consumer need not have all routes of the original.
  if (isOwn) for (const text of findings.splice(0)) warn(text);
  return findings;
}
