// A route's option `schedule`: its types, what it implies, and what cannot stand beside it.
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { invalidOption } from "../../errors.ts";
import { ignoresType } from "../../inbox/handlers/ignoring.ts";
import { ids } from "../../inbox/protection.ts";
import { descentOf } from "../../message/descent.ts";
import { property } from "../../message/property.ts";
import { tickType } from "../../message/tick.ts";
import type { RetryOptions } from "../../queue/retry.ts";
import { anObjectWith, anyOf, aText, mustBe, required } from "../../util/options/option-rules.ts";

/** When a route gets its ticks. */
export interface Schedule {
  /**
   * A cron expression, such as `"0 2 * * *"` for 02:00 each day. With six fields, the first is the second.
   *
   * @remarks
   * The five fields are the minute, hour, day of the month, month and weekday. Sunday is `sun`, 0 or 7. If you give both a day of the month
   * and a weekday, it is enough that either matches: `"0 2 1 * mon"` runs on the first and on each Monday. To require both, write `+mon`.
   *
   * Forms that other tools read differently are refused: any `?`, a weekday as a number in six fields, and a day of the month beside a
   * weekday without `+`, if there are six fields or one of the two begins with `*`.
   */
  readonly cron: string;
  /**
   * The time zone of the expression, such as `"Europe/Berlin"`. Default `"UTC"`.
   *
   * @remarks
   * If the clocks skip a tick's time, the tick comes when they jump. If they repeat its time, it comes only the first time. A job that
   * runs every hour, or more often, keeps its pace instead. So `"0 * * * *"` runs 23 or 25 times on such a date.
   */
  readonly timeZone?: string | undefined;
  /** Which ticks run after downtime or a pause, or if they came due while an earlier tick was not finished. `all`: each of them, in order. `latest`: only the last one. Default `all`. */
  readonly missed?: "all" | "latest" | undefined;
}

/** The `data` of a message from a route's `schedule`. The message's `time` is the scheduled time, and its `type` is `tick`. */
export interface Tick {
  /** The date of the scheduled time in the schedule's time zone, such as `2030-01-31`. */
  readonly date: string;
}

const anExpression = mustBe('a cron expression, such as "0 2 * * *"', (cron) => typeof cron === "string");

/** The rule of a `Schedule`. */
export const aSchedule = anObjectWith<Schedule>({
  cron: required(anExpression),
  timeZone: aText,
  missed: anyOf("all", "latest"),
});

const aTick: StandardSchemaV1<Tick> = {
  "~standard": {
    version: 1,
    vendor: "transactional-inbox",
    validate: (value) =>
      typeof property(value, "date") === "string"
        ? { value: value as Tick }
        : { issues: [{ message: 'A tick needs its date, as in { "date": "2030-01-31" }.' }] },
  },
};

/** The options that a route can inherit from its consumer, and on which ticks depend. */
interface Inherited {
  readonly protect?: { readonly kind: string } | undefined;
  readonly order?: string | undefined;
  readonly retry?: RetryOptions | undefined;
}

interface ScheduledRoute extends Inherited {
  readonly validate?: unknown;
  readonly handler: object;
}

interface ScheduledConsumer extends Inherited {
  readonly name: string;
  readonly schema?: unknown;
  readonly destinations?: object | undefined;
}

/** Gives a route with a schedule the options that ticks need, whatever its consumer has chosen for other messages. */
export const withTickOptions = <Route extends ScheduledRoute>(route: Route, consumer: Inherited): Route => ({
  ...route,
  validate: route.validate ?? aTick,
  protect: route.protect ?? (consumer.protect && ids()),
  order: route.order ?? (consumer.order && "park-key"),
  retry: countingAttempts(route.retry ?? consumer.retry ?? {}, route.retry?.maxOutageMs),
});

/** Later ticks wait for a failing one, so no success could close an open breaker. A wrong value passes, to be refused later. */
const countingAttempts = (retry: RetryOptions, maxOutageMs = 0): RetryOptions =>
  typeof retry === "object" ? { ...retry, maxOutageMs } : retry;

/** Throws `invalid-option` if a route with a schedule could lose ticks, reorder them, or mistake other messages for them. */
export function checkScheduledRoute(name: string, route: ScheduledRoute, consumer: ScheduledConsumer): void {
  for (const option of ["source", "webhook", "format"])
    if (property(route, option) !== undefined)
      throw invalidOption(`A route with a schedule has no ${option}. Give the schedule a route of its own.`);
  const descent = descentOf(consumer.name);
  if (descent?.version !== undefined)
    throw invalidOption(
      "A consumer with a version in its name cannot have a schedule, because versions run side by side, and a tick must commit once. " +
        `Move this route to a consumer of its own, such as defineConsumer({ name: "${descent.name}-jobs", … }).`,
    );
  if (typeof consumer.schema === "function")
    throw invalidOption(
      "A schedule needs one schema, but the consumer's schema is a function. Move this route to a second consumer without that option. " +
        "Its handler can give each tenant a message, with route.accept.",
    );
  if ((route.protect?.kind ?? "ids") !== "ids")
    throw invalidOption("Each tick has an id, so leave protect out of a route with a schedule.");
  if (route.order === "skip")
    throw invalidOption('Ticks run in order, so leave order: "skip" out of a route with a schedule.');
  if (ignoresType(route.handler, tickType))
    throw invalidOption(
      `The handler would ignore each tick. Use a plain function, or list the type "${tickType}".`,
    );
  for (const option of ["failureRoute", "resultRoute"])
    if (Object.values(consumer.destinations ?? {}).some((one) => property(one, option) === name))
      throw invalidOption(
        `A route with a schedule cannot be a ${option}. Give the schedule a route of its own.`,
      );
}
