// How the mark of a schedule moves: past ticks that are stored, and to another expression. It does no I/O.
import type { Mark, Period } from "../../store/schedules/schedule-rows.ts";
import type { Expression, ReadTimetable } from "./timetable.ts";

/** A tick that is to be stored. */
export interface DueTick {
  readonly time: number;
  /** Its time as it is written in its zone. */
  readonly written: string;
  readonly date: string;
}

/** The mark of a schedule that has never run. */
export const noMark: Mark = { periods: [], lastAt: undefined, servedDate: undefined };

/**
 * Lets an expression take over at `now`. The ticks that earlier expressions owe stay. The new expression begins with its next tick,
 * unless both have one time of day. Then a date that has had its tick gets no second one, and a date that was waiting for its tick gets it.
 */
export function withExpression(
  read: ReadTimetable,
  mark: Mark,
  { cron, timeZone, now }: Expression & { readonly now: number },
): Mark {
  const current = mark.periods.at(-1);
  if (current?.cron === cron && current.timeZone === timeZone) return mark;
  const periods = mark.periods.slice(0, -1);
  let { servedDate } = mark;
  let awaitedDate: string | undefined;
  if (current !== undefined) {
    const old = read(current);
    let { next } = current;
    if (next <= now) {
      const last = old.lastUpTo(next, now);
      periods.push({ ...current, last });
      servedDate = old.hasOneTime ? old.dateOf(last) : undefined;
      next = old.after(last);
    }
    if (old.hasOneTime) awaitedDate = old.dateOf(next);
  }

  const timetable = read({ cron, timeZone });
  // The database's clock may have been set back.
  let next = timetable.after(Math.max(now, mark.lastAt ?? now));
  if (timetable.hasOneTime && awaitedDate !== undefined) {
    const onThatDate = timetable.fromDate(awaitedDate);
    if (timetable.dateOf(onThatDate) === awaitedDate) next = Math.min(next, onThatDate);
  }
  if (timetable.hasOneTime && servedDate !== undefined)
    while (timetable.dateOf(next) <= servedDate) next = timetable.after(next);
  return { periods: [...periods, { cron, timeZone, next }], lastAt: mark.lastAt, servedDate };
}

/** Returns the first ticks that are due at `now`, or only the latest one, and the mark after them. */
export function takeTicks(
  read: ReadTimetable,
  mark: Mark,
  { now, most }: { readonly now: number; readonly most: number | "latest" },
): { readonly ticks: readonly DueTick[]; readonly mark: Mark } {
  const due = mark.periods.findLastIndex(({ next }) => next <= now);
  const periods: Period[] = mark.periods.slice(most === "latest" ? Math.max(0, due) : 0);
  const ticks: DueTick[] = [];
  const hasRoom = (): boolean => ticks.length < (most === "latest" ? 1 : most);
  let { servedDate } = mark;
  while (hasRoom() && periods[0]!.next <= now) {
    const period = periods.shift()!;
    const timetable = read(period);
    const end = Math.min(now, period.last ?? now);
    let next = most === "latest" ? timetable.lastUpTo(period.next, end) : period.next;
    for (; hasRoom() && next <= end; next = timetable.after(next))
      ticks.push({ time: next, written: timetable.written(next), date: timetable.dateOf(next) });
    // The dates of an earlier expression were counted when it was replaced.
    if (period.last === undefined) servedDate = timetable.hasOneTime ? ticks.at(-1)!.date : undefined;
    if (next <= (period.last ?? Infinity)) periods.unshift({ ...period, next });
  }
  return { ticks, mark: { periods, lastAt: ticks.at(-1)?.time ?? mark.lastAt, servedDate } };
}
