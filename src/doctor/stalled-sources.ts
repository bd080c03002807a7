import { shellWord, showList, showValue } from "../util/show-value.ts";
import type { ConsumerState } from "../store/consumer-states.ts";
import { standsStill, type SourceRow } from "../store/sources/list-sources.ts";
import type { UnavailableSource } from "../store/sources/unavailable.ts";
import type { Stuck } from "../store/stuck/stuck.ts";
import { countedPart, ifAny, type Part, type Problem } from "./check.ts";

/** The problem of sources whose messages stand still at the broker, or that nobody reads. */
export function stalledSources(
  unread: readonly Stuck[],
  sources: readonly SourceRow[],
  consumers: readonly ConsumerState[],
): Problem | undefined {
  const paused = consumers.flatMap(({ pause }) => pause?.consumer ?? []);
  // A process that has just started has not reported yet. So a source that made progress a moment ago is fine without any.
  const stalled = sources
    .filter(standsStill)
    .filter(
      ({ consumer, source, routePaused }) =>
        source !== "" &&
        !routePaused &&
        !paused.includes(consumer) &&
        !unread.some((one) => one.consumer === consumer && one.source === source),
    );
  const parts = [
    ...unread.map((one): Part => ({ name: nameOf(one), details: whatWaits(one) })),
    ...stalled.map((one): Part => ({ name: nameOf(one), details: `running processes: ${one.workers}` })),
  ];
  const fixes = [
    unread.length > 0 &&
      "Processes are running, but do not finish these messages. A handler may hang, or wait for a lock. Look at the log, and at the consumers that the broker lists.",
    stalled.length > 0 &&
      "Start the consumer, or see in its log why it is slow. If it will never read this source again, run:",
  ];
  return ifAny(parts, (list) => ({
    problem: `There is no progress with ${list}.`,
    why: "New messages wait at the broker, which may delete them one day.",
    fix: fixes.filter(Boolean).join(" "),
    commands: stalled
      .slice(0, 5)
      .map(
        ({ consumer, source }) =>
          `inbox retention retire ${shellWord(source)} --consumer ${shellWord(consumer)} --why "..."`,
      ),
  }));
}

/** The problem of routes whose source does not start, although their service runs. */
export function unavailableSources(rows: readonly UnavailableSource[]): Problem | undefined {
  const parts = rows.map(({ consumer, route, error }): Part => ({
    name: `the route ${route} of ${showValue(consumer)}`,
    details: error,
  }));
  const fixes = [
    rows.some(({ isRefused }) => !isRefused) &&
      "Check that the broker runs, and that the service can reach its address.",
    rows.some(({ isRefused }) => isRefused) &&
      "Correct what the error names, such as a missing queue, a right or an unsafe setting.",
    "The route tries again by itself. Restart the service only if you change its code, its address or its credentials.",
  ];
  return ifAny(parts, (list) => ({
    problem: `A running service cannot start the source of ${list}.`,
    why: "That process reads nothing from this source. Its other routes, stored messages and effects go on.",
    fix: fixes.filter(Boolean).join(" "),
    commands: [],
  }));
}

const nameOf = ({ source, consumer }: Pick<Stuck, "source" | "consumer">): string =>
  `${showValue(source)} for ${showValue(consumer)}`;

const whatWaits = ({ parts = [], ...one }: Stuck): string =>
  `${countedPart(one, one.count).details} ${parts.length === 0 ? "at the broker" : `in ${showList(parts)}`}`;
