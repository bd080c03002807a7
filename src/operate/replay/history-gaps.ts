// The ledger has the id of each message, so an id without a row in the history is a gap. But the ledger does not name the route, and some
// routes keep no ids. For those cases, what the processes have reported decides.
import { createIdentityDigest } from "../../message/identity.ts";
import { showValue } from "../../util/show-value.ts";
import {
  endOfSample,
  handledIds,
  keptDigests,
  keptProducers,
  reportedRoutes,
  type HandledId,
  type Period,
  type ReportedRoute,
} from "../../store/history/coverage.ts";
import { historyEntries, type RouteHistory } from "./history-messages.ts";

const iso = (ms: number): string => new Date(ms).toISOString();

/** The latest of some times. `undefined` if none is set. */
const latest = (times: readonly (number | undefined)[]): number | undefined =>
  times.filter((time) => time !== undefined).toSorted((a, b) => b - a)[0];

/** The time before which the cleanup has deleted the history. `undefined` if it has deleted nothing. */
export async function startOf({ store, names, sources }: RouteHistory): Promise<Date | undefined> {
  const reports = (await Promise.all(names.map((name) => reportedRoutes(store, name)))).flat();
  const deletedTo = latest(
    reports.filter(({ source }) => sources.includes(source)).map((one) => one.deletedTo),
  );
  return deletedTo === undefined ? undefined : new Date(deletedTo + 1);
}

/** Says what the cleanup has deleted from a period of the history, if anything. */
export async function deletedFrom(history: RouteHistory, period: Period): Promise<string | undefined> {
  const start = await startOf(history);
  if (!start || (period.from && period.from >= start) || (await beganAfter(start, history, period)))
    return undefined;
  return `It does not reach back far enough: the cleanup has deleted what was handled before ${start.toISOString()}.`;
}

/** For how long two versions may run side by side while only one of them gets messages. */
const rolloutMs = 3_600_000;

/** Whether the versions of `appliedBy` have applied nothing before the history's start. */
async function beganAfter(start: Date, history: RouteHistory, period: Period): Promise<boolean> {
  const { store, names, keepsIds } = history;
  if (period.appliedBy === undefined) return false;
  let hasAllIds = keepsIds;
  for (const name of names) {
    if (!(await handledIds(store, name, { ...period, until: start }).next()).done) return false;
    hasAllIds &&= (await reportedRoutes(store, name))[0]?.forgottenTo === undefined;
  }
  if (hasAllIds) return true;
  // The ids of that time are deleted too, so the history must begin with other versions.
  for await (const { row } of historyEntries(history, { outcome: "applied" }, { erased: true })) {
    if (period.appliedBy.includes(row.handlerVersion)) return false;
    if (row.handledAt.getTime() > start.getTime() + rolloutMs) return true;
  }
  return false;
}

interface Search extends Period {
  /** Reads only about so many ids, and as many rows of the history. What processes have reported must then show a small gap. */
  readonly sample?: number | undefined;
}

/**
 * Says what the history of a route lacks in a period, or may lack. Each sentence is one finding.
 *
 * Ids do not name their route. So once this route has run without its history, the messages of another route without a
 * history may be reported as missing.
 */
export async function findGaps(history: RouteHistory, search: Search): Promise<readonly string[]> {
  const { sample } = search;
  const period = {
    ...search,
    lastDigest: sample === undefined ? undefined : await endOfSample(history.store, sample),
  };
  const gaps = [await deletedFrom(history, period)];
  for (const name of history.names) gaps.push(...(await gapsUnder(name, history, period)));
  return gaps.filter((gap) => gap !== undefined);
}

async function gapsUnder(
  consumer: string,
  history: RouteHistory,
  period: Search,
): Promise<readonly (string | undefined)[]> {
  const { store, sources } = history;
  const reports = await reportedRoutes(store, consumer);
  const own = reports.filter(({ source }) => sources.includes(source));
  const others = reports.filter(({ route }) => !own.some((one) => one.route === route));
  const name = showValue(consumer);
  if (consumer === history.names[0] && reports.length > 0 && !own.some((one) => one.hasHadHistory))
    return [
      own.length > 0
        ? `The route has never had the option history in ${name}.`
        : `${name} has only the routes ${[...new Set(others.map(({ route }) => route))].join(", ")}. Put the one that you mean into the route's formerNames.`,
    ];
  const from = period.from?.getTime() ?? 0;
  const lackedTo = latest(own.map((one) => one.lackedTo));
  const since = Math.min(...own.map((one) => one.since ?? Infinity));
  const suspects = others.filter(mayLackRows);
  const kept =
    suspects.length > 0 || lackedTo !== undefined
      ? await keptProducers(store, consumer, { sources, newest: period.sample })
      : [];
  const producers = new Set(kept.map(({ producer }) => producer));
  // A process without the history may go on long after it has reported. One of a release before 0.6.0 reports nothing.
  const mayBeOwn = ({ producer, at }: HandledId): boolean =>
    suspects.length === 0 ||
    (lackedTo === undefined
      ? producers.has(producer) && at < since
      : producers.has(producer) || at <= lackedTo);
  const missing = await findMissing(consumer, history, { period, mayBeOwn });
  const hasIds = history.keepsIds && kept.every((one) => one.hasIds);
  const provedFrom = lackedTo && (hasIds ? Math.min(lackedTo, own[0]!.forgottenTo ?? 0) : lackedTo);
  const isSample = period.lastDigest !== undefined;
  const unproved = isSample ? lackedTo : provedFrom;
  const reason = isSample
    ? "so the history may lack what it handled. It may have gone on after"
    : "and no ids are kept that show what it applied before";
  return [
    missing &&
      `It lacks ${isSample ? "at least " : ""}${missing} that ${name} has handled.` +
        (suspects.length > 0
          ? ` Some may belong to another route that has run without a history: ${[...new Set(suspects.map(({ route }) => route))].join(", ")}.`
          : ""),
    unproved !== undefined && from < unproved
      ? `A process of ${name} has run without the option history, ${reason} ${iso(unproved + 1)}.`
      : undefined,
  ];
}

const mayLackRows = ({ lackedTo, deletedTo }: ReportedRoute): boolean =>
  (lackedTo ?? deletedTo) !== undefined;

/** Describes the ids without a row, if there are any. During a rename, either name may have the row. */
async function findMissing(
  consumer: string,
  { store, names }: RouteHistory,
  { period, mayBeOwn }: { readonly period: Period; readonly mayBeOwn: (id: HandledId) => boolean },
): Promise<string | undefined> {
  const digesters = names.map(createIdentityDigest);
  const digestsOf = (id: HandledId): string[] => digesters.map((digestOf) => digestOf(id));
  let [count, first, last, example] = [0, Infinity, 0, ""];
  for await (const page of handledIds(store, consumer, period)) {
    const ids = page.filter(mayBeOwn).map((id) => ({ ...id, digests: digestsOf(id) }));
    const kept = await keptDigests(
      store,
      ids.flatMap(({ digests }) => digests),
    );
    for (const { id, at, digests } of ids) {
      if (digests.some((digest) => kept.has(digest))) continue;
      if (at < first) example = id;
      [count, first, last] = [count + 1, Math.min(first, at), Math.max(last, at)];
    }
  }
  if (count === 0) return undefined;
  return `${count} ${count === 1 ? "message" : "messages"}, such as ${showValue(example)}, between ${iso(first)} and ${iso(last + 1)}`;
}
