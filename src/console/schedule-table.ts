import { stateText } from "../operate/schedules.ts";
import type { LastTick, ScheduleStatus } from "../store/schedules/schedule-status.ts";
import { commandLine } from "./command-line.ts";
import { html, type Html } from "./html.ts";
import { messagePath } from "./message.ts";
import { bar, is } from "./page.ts";
import { capital, short, time } from "./show.ts";
import { table } from "./table.ts";
import { link, placeName, type Visit } from "./visit.ts";

const kinds = {
  running: "good",
  stopped: "",
  paused: "wait",
  "catching-up": "wait",
  overdue: "bad",
  applied: "good",
  waiting: "wait",
  failing: "wait",
  quarantined: "bad",
  discarded: "",
} as const;

const state = (of: ScheduleStatus | LastTick): Html => is(kinds[of.state], capital(stateText(of)));

function lastTickCell(visit: Visit, { consumer, lastTick }: ScheduleStatus): Html | string {
  if (lastTick === undefined) return "–";
  const { message } = lastTick;
  const at = time(lastTick.at, visit.now, true);
  return html`${message === undefined ? at : html`<a href="${messagePath(visit, { ...message, consumer })}">${at}</a>`}<small>${state(lastTick)}</small>`;
}

function endLink(visit: Visit, schedule: ScheduleStatus): Html | false {
  const { consumer, route } = schedule;
  return (
    visit.me.may === "decide" &&
    (schedule.state === "stopped" || schedule.state === "overdue") &&
    html`<small><a href="${link(visit, "end-schedule", { consumer, route })}" aria-label="End the schedule of ${placeName(schedule)}">End</a></small>`
  );
}

/** A line for each schedule, with its last and its next tick. Nothing if there are none. */
export const scheduleTable = (visit: Visit, schedules: readonly ScheduleStatus[]): Html | false =>
  table({
    heading: bar("Schedules", commandLine(visit, ["status"])),
    columns: { Route: "", Schedule: "", "Last tick": "", "Next tick": "", Now: "" },
    rows: schedules.map((schedule) => ({
      cells: [
        placeName(schedule),
        html`<code>${short(schedule.cron, 60)}</code><small>${schedule.timeZone}</small>`,
        lastTickCell(visit, schedule),
        time(schedule.nextAt, visit.now, true),
        html`${state(schedule)}${endLink(visit, schedule)}`,
      ],
    })),
  });
