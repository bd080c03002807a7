// Finds the times of an expression in a time zone. Croner only matches times on a wall clock, so the rules for clock changes are all here.
// Times are in milliseconds since 1970. A wall time is counted as if the zone were UTC.
import type * as Croner from "croner";
import { invalidOption } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";

/** A cron expression with its time zone. */
export interface Expression {
  readonly cron: string;
  readonly timeZone: string;
}

/** Reads an expression. Throws `invalid-option`. */
export type ReadTimetable = (expression: Expression) => Timetable;

/** Loads the library for cron expressions. */
export async function loadTimetables(): Promise<ReadTimetable> {
  const croner = await import("croner");
  return (expression) => new Timetable(croner, expression);
}

const second = 1_000;
const mode = "5-or-6-parts";
const countOf = (matches: readonly number[]): number => matches.filter(Boolean).length;

/** The times of one expression. */
export class Timetable {
  /** Whether it has one time of day. It then has at most one tick on each date. */
  readonly hasOneTime: boolean;
  readonly #isEveryHour: boolean;
  readonly #onWall: Croner.Cron;
  readonly #timeZone: string;

  constructor({ Cron, CronPattern }: typeof Croner, { cron, timeZone }: Expression) {
    const refuse = (why: string): Error =>
      invalidOption(`schedule: ${showValue(cron, 128)} is not a cron expression such as "0 2 * * *". ${why}`);
    if (!isTimeZone(timeZone))
      throw invalidOption(
        `schedule.timeZone must be a time zone, such as "Europe/Berlin"; got ${showValue(timeZone)}.`,
      );
    this.#timeZone = timeZone;
    try {
      const pattern = new CronPattern(cron, undefined, { mode });
      this.hasOneTime = [pattern.hour, pattern.minute, pattern.second].every((one) => countOf(one) === 1);
      this.#isEveryHour = countOf(pattern.hour) === 24;
      this.#onWall = new Cron(cron, { mode, utcOffset: 0 });
    } catch (error) {
      throw refuse((error as Error).message.replace(/^CronPattern: /, ""));
    }
    if (this.#onWall.nextRun() === null) throw refuse("No date matches it.");
  }

  /** Returns the time of the first tick after a time. */
  after(time: number): number {
    const from = Math.floor(time / second) * second + second;
    return this.#isEveryHour ? this.#inRealTime(from) : this.#onceForEachWallTime(from);
  }

  /** Returns the time of the last tick up to `end`. `first` is a tick that is not after `end`. It takes about 20 steps for a week. */
  lastUpTo(first: number, end: number): number {
    let last = first;
    for (let high = end; last < high;) {
      const middle = Math.floor((last + high) / 2);
      const next = this.after(middle);
      if (next <= end) last = next;
      else high = middle;
    }
    return last;
  }

  /** Returns the time of the first tick on a date, or on a later one. */
  fromDate(date: string): number {
    return this.after(Temporal.PlainDate.from(date).toZonedDateTime(this.#timeZone).epochMilliseconds - 1);
  }

  /** Returns a time as it is written in the zone, such as `2030-01-31T02:00:00+01:00`. */
  written(time: number): string {
    return this.#zoned(time).toString({ timeZoneName: "never" });
  }

  /** Returns the date of a time in the zone, such as `2030-01-31`. */
  dateOf(time: number): string {
    return this.#zoned(time).toPlainDate().toString();
  }

  /** A skipped hour has no ticks, and a repeated hour has its ticks twice. */
  #inRealTime(from: number): number {
    const offset = this.#offsetAt(from);
    const time = this.#wallFrom(from + offset) - offset;
    const change = this.#zoned(from).getTimeZoneTransition("next")?.epochMilliseconds ?? Infinity;
    return time < change ? time : this.#inRealTime(change);
  }

  #onceForEachWallTime(from: number): number {
    // If the clocks jump at `from`, the skipped wall times must still be found.
    for (let wall = from + this.#offsetAt(from - second); ; wall += second) {
      wall = this.#wallFrom(wall);
      const time = this.#timeOf(wall);
      if (time >= from) return time;
    }
  }

  /** A repeated wall time counts the first time. A skipped one counts when the clocks jump. */
  #timeOf(wall: number): number {
    const plain = Temporal.Instant.fromEpochMilliseconds(wall).toZonedDateTimeISO("UTC").toPlainDateTime();
    const earlier = plain.toZonedDateTime(this.#timeZone, { disambiguation: "earlier" });
    if (earlier.toPlainDateTime().equals(plain)) return earlier.epochMilliseconds;
    const jump = earlier.getTimeZoneTransition("next")!;
    // Greenland jumps from 23:00 to midnight. A tick at 23:30 must stay on its date.
    return jump.day === plain.day ? jump.epochMilliseconds : jump.epochMilliseconds - second;
  }

  #wallFrom(wall: number): number {
    return this.#onWall.nextRun(new Date(wall - second))!.getTime();
  }

  #offsetAt(time: number): number {
    return this.#zoned(time).offsetNanoseconds / 1e6;
  }

  #zoned(time: number): Temporal.ZonedDateTime {
    return Temporal.Instant.fromEpochMilliseconds(time).toZonedDateTimeISO(this.#timeZone);
  }
}

function isTimeZone(name: string): boolean {
  try {
    // Temporal would also take the zone out of a whole timestamp.
    return new Temporal.ZonedDateTime(0n, name).timeZoneId !== "";
  } catch {
    return false;
  }
}
