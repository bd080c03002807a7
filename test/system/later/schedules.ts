// Three daily schedules whose time is half a day away, so no tick comes by itself. A release moves them from the full hour to half past.
// Downtime is made by setting back the mark of a schedule that has never had a tick.
import type { ConsumerDefinition } from "transactional-inbox";
import { difference, readRuns, writeRun, type Core, type Query } from "./runs.ts";

const dayMs = 86_400_000;
const missedDays = 4;

/** `changed` misses its ticks before the release, and the others miss theirs after it. */
export type ScheduledRoute = "changed" | "every" | "latest";

/** The hour of the ticks, in UTC. */
export const farHour = (): number => (new Date().getUTCHours() + 12) % 24;

/** The expression of all three routes. */
export const cronAt = (hour: number, isMoved: boolean): string => `${isMoved ? 30 : 0} ${hour} * * *`;

/** The producer of each tick. */
export const tickProducer = "schedule";

/** The second missed tick of `every` goes to quarantine, until a later tick has committed. */
export function scheduledRoutes(
  core: Core,
  {
    cron,
    schema,
    deadLetters,
  }: { readonly cron: string; readonly schema: string; readonly deadLetters: boolean },
): ConsumerDefinition["routes"] {
  const routeOf = (route: ScheduledRoute): ConsumerDefinition["routes"][string] => ({
    schedule: { cron, missed: route === "latest" ? "latest" : "all" },
    ...(deadLetters && { deadLetters: "dead" }),
    async handler({ time }, { tx }) {
      const { rows } = await tx.query(`select entry from ${schema}.later_run where route = 'every'`);
      const dayBefore = new Date(time!.getTime() - dayMs).toISOString();
      const isSecond = rows.length === 1 && (rows[0] as { entry: string }).entry === dayBefore;
      if (route === "every" && isSecond) return core.quarantine("The report of this day is missing.");
      return writeRun(tx, schema, { route, entry: time!.toISOString() });
    },
  });
  return { changed: routeOf("changed"), every: routeOf("every"), latest: routeOf("latest") };
}

/** The schedules of one case or history, as its oracle sees them. */
export class Ticks {
  readonly #query: Query;
  readonly #schemas: { readonly inbox: string; readonly runs: string };
  readonly #hour: number;

  constructor(query: Query, schemas: { readonly inbox: string; readonly runs: string }, hour: number) {
    this.#query = query;
    this.#schemas = schemas;
    this.#hour = hour;
  }

  /** Makes a schedule miss four ticks, once. Resolves with false if it is not yet declared with the expression that it needs for that. */
  async miss(route: ScheduledRoute): Promise<boolean> {
    const table = `${this.#schemas.inbox}.schedule`;
    const where = `route = '${route}' and cron = '${cronAt(this.#hour, route !== "changed")}'`;
    if ((await this.#query(`select from ${table} where ${where}`)).length === 0) return false;
    await this.#query(`update ${table} set next_at = next_at - interval '${missedDays * 24} hours'
                        where ${where} and last_at is null and next_at > now()`);
    return true;
  }

  /** Says what is wrong with the runs and the next ticks of these routes. `isRetried`: the tick in quarantine has run too. */
  async faults(routes: readonly ScheduledRoute[], isRetried: boolean): Promise<readonly string[]> {
    const { inbox, runs } = this.#schemas;
    const rows = await this.#query<{ route: string; next: Date | null; now: Date }>(
      `select route, next_at as next, now() as now from ${inbox}.schedule`,
    );
    const now = rows[0]!.now.getTime();
    const today = new Date(now).setUTCHours(this.#hour, 0, 0, 0);
    const coming = today > now ? today : today + dayMs;
    const before = (minute: number, days: readonly number[]): string[] =>
      days.map((day) => new Date(coming + minute * 60_000 - day * dayMs).toISOString());
    const owed = {
      changed: before(0, [4, 3, 2, 1]),
      every: before(30, isRetried ? [4, 2, 1, 3] : [4, 2, 1]),
      latest: before(30, [1]),
    };
    const faults: string[] = [];
    for (const route of routes) {
      faults.push(...difference(route, owed[route], await readRuns(this.#query, runs, route)));
      const next = rows.find((row) => row.route === route)?.next?.toISOString();
      if (next !== before(30, [0])[0]) faults.push(`the next tick of ${route} is at ${next}`);
    }
    return faults;
  }
}
