import { InboxError } from "../errors.ts";
import {
  endPreview,
  findSchedule,
  scheduleName,
  whyNotEnd,
  type ScheduleName,
} from "../operate/schedules.ts";
import { commandLine } from "./command-line.ts";
import { decisionForm, type Refused } from "./form.ts";
import { html } from "./html.ts";
import type { FormAnswer } from "./once.ts";
import { notice, refusal, type Page } from "./page.ts";
import { hiddenFields } from "./selection.ts";
import { link, type Visit } from "./visit.ts";

const namedIn = ({ query }: Visit): ScheduleName => ({
  route: query.get("route") ?? "",
  consumer: query.get("consumer") ?? undefined,
});

/** The form that ends a schedule. */
export async function endSchedulePage(visit: Visit, refused?: Refused): Promise<Page> {
  const schedule = await findSchedule(visit.store, namedIn(visit));
  const { consumer, route, status } = schedule;
  const name = `schedule of ${scheduleName(schedule)}`;
  if (status === undefined)
    return notice(200, `The ${name} was ended`, "The page Decisions shows who ended it, and why.");
  const obstacle = whyNotEnd(visit.store, schedule);
  const title = `End the ${name}`;
  return {
    title,
    tab: "",
    status: refused?.status,
    body: html`<div class="title"><h1>${title}</h1><p>${endPreview(status)}</p></div>
${refused?.alert ?? (obstacle !== undefined && refusal("It cannot be ended yet.", obstacle))}
${decisionForm(visit, {
  action: link(visit, "end-schedule", { consumer, route }),
  label: "End the schedule",
  about: html`${hiddenFields({ next: String(status.nextAt.getTime()) })}`,
  command: commandLine(visit, ["schedule", "end", route], { consumer, why: "…" }),
  why: refused?.why,
})}`,
  };
}

/** Carries the form out, unless the schedule has run since its preview. */
export async function decideEndSchedule(visit: Visit, form: URLSearchParams): Promise<FormAnswer> {
  const why = form.get("why") ?? "";
  const refuse = (status: number, text: string): Promise<Page> =>
    endSchedulePage(visit, { alert: refusal("Nothing was ended.", text), status, why });
  const schedule = await findSchedule(visit.store, namedIn(visit));
  const { status, isDeclared } = schedule;
  if (why.trim() === "") return refuse(400, "Write down the reason first.");
  if (status !== undefined && !isDeclared && form.get("next") !== String(status.nextAt.getTime()))
    return refuse(409, "A process has served the schedule since. The preview is new.");
  try {
    const isFirst = await visit.admin.endSchedule(namedIn(visit), { by: visit.me.name, why });
    const heading = `${isFirst ? "You" : "Someone has already"} ended the schedule of ${scheduleName(schedule)}`;
    return { heading, notes: [], links: { Overview: link(visit, "") } };
  } catch (error) {
    if (error instanceof InboxError && error.code === "schedule-in-use") return refuse(409, error.message);
    throw error;
  }
}
