import type { Stuck } from "../store/stuck/stuck.ts";
import { showDuration } from "../util/duration.ts";
import { shellWord, showValue } from "../util/show-value.ts";
import { ifAny, type Part, type Problem } from "./check.ts";

/** The problem of schedules whose tick nothing has stored, if there are any. Each row is about one route. */
export function overdueSchedules(stuck: readonly Stuck[]): Problem | undefined {
  const rows = stuck.map(({ consumer = "", routes: [route = ""] = [], forMs }) => ({
    consumer,
    route,
    forMs,
  }));
  const parts = rows.map(({ consumer, route, forMs }): Part => ({
    name: `the route ${showValue(route)} of ${showValue(consumer)}`,
    details: `for ${showDuration(Math.ceil(forMs / 60_000) * 60_000)}`,
  }));
  return ifAny(parts, (list) => ({
    problem: `A tick is overdue: ${list}.`,
    why: "No process has stored it, so the job does not run. The consumer is stopped, or its route no longer has the schedule.",
    fix:
      "If the job must run, start a release whose route has the schedule, or call its runDue as often as everyMs says. It then catches up. " +
      "If it is running already, its log says why it cannot store ticks. If you have renamed the route, give it formerNames. " +
      "If you have removed the route or its schedule on purpose, end the schedule:",
    commands: rows
      .slice(0, 5)
      .map(
        ({ consumer, route }) =>
          `inbox schedule end ${shellWord(route)} --consumer ${shellWord(consumer)} --why "..."`,
      ),
  }));
}
