// What the command, the console and `Admin` say and decide about schedules.
import { InboxError, invalidOption } from "../errors.ts";
import { familyOf } from "../message/descent.ts";
import { launcher } from "../message/printed-command.ts";
import { noneIfForbidden, type StoreCore } from "../store/connection.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import { recordEnd } from "../store/schedules/end-schedule.ts";
import {
  readSchedules,
  scheduleStatus,
  type KnownSchedule,
  type LastTick,
  type ScheduleStatus,
} from "../store/schedules/schedule-status.ts";
import { stuckAfterMs } from "../store/stuck/stuck.ts";
import { aText, checkOptions, required } from "../util/options/option-rules.ts";
import { shellWord, showList, showValue } from "../util/show-value.ts";
import { checkedDecider } from "./decider.ts";

/** Names the schedule of a route. */
export interface ScheduleName {
  /** The route's name, as `inbox status` shows it. */
  readonly route: string;
  /** Needed if several consumers have a schedule for a route with this name. */
  readonly consumer?: string | undefined;
}

/** The schedules that were not ended. A role that may not read them sees none. */
export const listSchedules = (store: StoreCore): Promise<readonly ScheduleStatus[]> =>
  scheduleStatus(store, stuckAfterMs).catch(noneIfForbidden);

/** The words for the state of a schedule or of its last tick. */
export const stateText = ({ state }: ScheduleStatus | LastTick): string =>
  state === "quarantined" ? "in quarantine" : state.replace("-", " ");

/** `the route "nightly" of "billing"`. */
export const scheduleName = ({ route, consumer }: ScheduleName): string =>
  `the route ${showValue(route)} of ${showValue(consumer)}`;

/** Finds a schedule, also one that was ended. Throws `invalid-option` unless the name fits exactly one. */
export async function findSchedule(store: StoreCore, name: ScheduleName): Promise<KnownSchedule> {
  checkOptions("endSchedule: ", name, { route: required(aText), consumer: aText });
  const { route, consumer } = name;
  const all = await readSchedules(store, stuckAfterMs);
  // A consumer that has got a version in its name must be able to end the schedule that it had before.
  const isOfConsumer = (one: KnownSchedule): boolean =>
    consumer === undefined || [one.key.consumer, one.consumer].map(familyOf).includes(familyOf(consumer));
  const named = all.filter((one) => one.route === route && isOfConsumer(one));
  const isLive = ({ status }: KnownSchedule): boolean => status !== undefined;
  const live = named.filter(isLive);
  if (live.length > 1)
    throw invalidOption(
      `Several consumers have a schedule for a route ${showValue(route)}. Name one of ${showList(live.map((one) => showValue(one.consumer)))}.`,
    );
  const found = live[0] ?? named[0];
  if (found !== undefined) return found;
  const of = consumer === undefined ? "" : ` of ${showValue(consumer)}`;
  const others = all.filter(isLive).map(scheduleName);
  throw invalidOption(
    `No schedule for a route ${showValue(route)}${of} is known here.${others.length > 0 ? ` These have one: ${showList(others)}.` : ""}`,
  );
}

/** Why a schedule cannot be ended now, and what to do instead. Its process would only declare it again, and leave out the due ticks. */
export function whyNotEnd({ schema }: StoreCore, schedule: KnownSchedule): string | undefined {
  const { consumer, route, isDeclared, status } = schedule;
  if (status === undefined || !isDeclared) return undefined;
  const place = schema === "inbox" ? "" : ` --schema ${schema}`;
  return (
    `A running process, or a regular call of runDue, still declares the schedule of ${scheduleName(schedule)}. ` +
    "To end it for good, remove the option schedule or the route, deploy that, and try again. " +
    `To hold its ticks back for a while, run: ${launcher} inbox pause ${shellWord(consumer)} --route ${shellWord(route)}${place} --why "..."`
  );
}

/** Throws `schedule-in-use` if `whyNotEnd` has a reason. */
export function refuseIfDeclared(store: StoreCore, schedule: KnownSchedule): void {
  const why = whyNotEnd(store, schedule);
  if (why !== undefined) throw new InboxError("schedule-in-use", why);
}

/** What the end of a schedule means. */
export const endPreview = ({ nextAt }: ScheduleStatus): string =>
  `The tick of ${nextAt.toISOString().replace(".000", "")} and all later ones will not run, even if they are due. Ticks that are stored already stay. ` +
  "If a route declares the schedule again, it begins with its next tick.";

/** Ends a schedule, and records the decision. Resolves with false if it was ended already. */
export async function endSchedule(store: StoreCore, name: ScheduleName, decider: Decider): Promise<boolean> {
  const checked = checkedDecider(decider);
  const schedule = await findSchedule(store, name);
  refuseIfDeclared(store, schedule);
  return schedule.status !== undefined && recordEnd(store, schedule, checked);
}
