// Turns the schedules of a consumer into stored messages. See contributing/decisions/0030-schedules.md.
import type { StoredTick, Ticker, Ticking } from "../../inbox/worker/ticker.ts";
import { clockOf } from "../../outbox/clock.ts";
import { transaction, type Connection, type StoreCore } from "../../store/connection.ts";
import { formerNames } from "../../store/former-names.ts";
import { acceptIn } from "../../store/queue/accept.ts";
import { readPauseIn } from "../../store/queue/pauses.ts";
import type { StoredMessage } from "../../store/queue/stored-message.ts";
import { scheduleLookValues } from "../../store/schedules/schedule-look.ts";
import {
  addSchedule,
  beginSchedules,
  declaredText,
  isSameSchedule,
  lockFreeSchedules,
  lockSchedulesOf,
  moveMark,
  redeclareSchedule,
  type Declaration,
  type ScheduleKey,
  type ScheduleRow,
} from "../../store/schedules/schedule-rows.ts";
import { explainRights } from "../../store/schema/rights.ts";
import { quoteSchema } from "../../store/schema/schema-name.ts";
import { namesOf } from "../bind-route.ts";
import { named } from "../check-definition.ts";
import type { ConsumerDefinition } from "../definition.ts";
import { checkDialect } from "./dialects.ts";
import { noMark, takeTicks, withExpression } from "./marks.ts";
import { aSchedule } from "./schedule-option.ts";
import { tickMessage } from "./tick-message.ts";
import { loadTimetables, type ReadTimetable } from "./timetable.ts";

/** A route with a schedule. */
interface Scheduled extends Declaration {
  /** See `declaredText`. */
  readonly declared: string;
  /** See `namesOf`. */
  readonly names: readonly string[];
  readonly tenant: string;
}

interface Parts {
  readonly definition: ConsumerDefinition;
  readonly store: StoreCore;
  readonly ticking: Ticking;
}

/** What `store` has done. */
export interface StoredTicks {
  /** The routes that have got ticks. */
  readonly routes: readonly string[];
  readonly ticks: readonly StoredTick[];
  /** The earliest time of a tick that is not stored, unless its schedule waits for a stored tick or for the end of a pause. */
  readonly nextAt: number;
}

/** How many ticks one transaction stores. After long downtime, the rest follows when these are done. */
const mostTicks = 500;
const lockTimeoutMs = 1_000;

/** Reads the schedules of a consumer. Resolves with `undefined` if it has none. Rejects with `invalid-option`. */
export async function openSchedules(parts: Parts): Promise<Schedules | undefined> {
  const routes = Object.entries(parts.definition.routes).filter(([, one]) => one.schedule !== undefined);
  if (routes.length === 0) return undefined;
  const read = await loadTimetables();
  const all = routes.map(([route, definition]): Scheduled => {
    const { schedule, tenant = "" } = definition;
    try {
      const given = typeof schedule === "object" ? schedule : { cron: schedule! };
      aSchedule(given, "schedule");
      const { cron, timeZone = "UTC", missed = "all" } = given;
      const declaration = { route, cron, timeZone, missed };
      checkDialect(cron);
      read(declaration);
      return {
        ...declaration,
        declared: declaredText(declaration),
        names: namesOf(route, definition),
        tenant,
      };
    } catch (error) {
      throw named(`routes.${route}`, error);
    }
  });
  return new Schedules(parts, all, read);
}

/** The schedules of an open consumer. */
export class Schedules implements Ticker {
  readonly #parts: Parts;
  readonly #all: readonly Scheduled[];
  readonly #read: ReadTimetable;
  /** Each schedule with the key of its row, once it is declared. */
  #own: readonly (Scheduled & ScheduleKey)[] = [];

  constructor(parts: Parts, all: readonly Scheduled[], read: ReadTimetable) {
    this.#parts = parts;
    this.#all = all;
    this.#read = read;
  }

  /** Declares the schedules for a service whose workers run, and lets its poll store their ticks. */
  async start(): Promise<void> {
    const { ticking } = this.#parts;
    await this.#declare({ workerId: ticking.workerId, yields: false });
    ticking.ticker = this;
    ticking.lookSoon?.();
  }

  /** Declares the schedules for one call, which then stores the ticks itself. Resolves with the time. `now` replaces the database's. */
  declare(now?: number): Promise<number> {
    return this.#declare({ workerId: undefined, yields: false, now });
  }

  async reclaim(): Promise<void> {
    await this.#declare({ workerId: this.#parts.ticking.workerId, yields: true });
  }

  lookValues(): readonly unknown[] {
    return scheduleLookValues(this.#own, this.#aheadMs);
  }

  /** Stores the ticks that are due at `upTo`, or else now. A schedule gets none while it is paused, or while one of its ticks waits. */
  store(routes?: readonly string[], upTo?: number): Promise<StoredTicks> {
    const { definition, store } = this.#parts;
    const { name: consumer, handlerVersion = "1" } = definition;
    const asked = this.#own.filter(({ route }) => routes?.includes(route) ?? true);
    return this.#transaction(upTo, async (tx, now) => {
      const [rows, pauses] = await Promise.all([
        lockFreeSchedules(tx, asked),
        readPauseIn(tx, { consumer, routes: store.routes }),
      ]);
      const isPaused = (route: string): boolean =>
        pauses.isOn || pauses.routes?.split(" ").includes(route) === true;
      const ticks: (StoredMessage & StoredTick)[] = [];
      let nextAt = Infinity;
      for (const own of asked) {
        const row = rows.find((one) => isSameSchedule(one, own));
        if (row?.declared !== own.declared || isPaused(own.route)) continue;
        let { mark } = row;
        if (mark.periods[0]!.next <= now) {
          if (row.isBusy) continue;
          const most = own.missed === "latest" ? "latest" : Math.ceil(mostTicks / asked.length);
          const taken = takeTicks(this.#read, mark, { now, most });
          mark = taken.mark;
          const target = { ...own, storesAs: own.names[0]! };
          for (const tick of taken.ticks)
            ticks.push({ ...tickMessage(consumer, target, tick), route: own.route });
          void moveMark(tx, { ...own, mark }, { queue: consumer, digest: ticks.at(-1)!.digest });
        }
        nextAt = Math.min(nextAt, mark.periods[0]!.next);
      }
      if (ticks.length > 0) await acceptIn(tx, { consumer, handlerVersion }, lockTimeoutMs, ticks);
      return { routes: [...new Set(ticks.map(({ route }) => route))], ticks, nextAt };
    });
  }

  get #aheadMs(): number {
    return clockOf(this.#parts.definition).aheadMs;
  }

  /** `yields`: another declaration stays for as long as its process runs. Otherwise old and new replicas would keep replacing each other's. */
  #declare({ workerId, yields, now: given }: Declaring): Promise<number> {
    const { name, formerConsumer = name } = this.#parts.definition;
    return this.#transaction(given, async (tx, now) => {
      const earlier = await formerNames((sql, values) => tx.rows(sql, values), formerConsumer);
      const rows = await lockSchedulesOf(tx, [name, formerConsumer, ...earlier]);
      const found = rowsOf(this.#all, rows);
      this.#own = this.#all.map((one) => {
        const row = found.get(one);
        const key = {
          consumer: row?.consumer ?? formerConsumer,
          name: row?.name ?? freeName(one.names[0]!, rows),
        };
        const stays =
          row?.declared !== undefined && (row.declared === one.declared || (yields && row.isClaimed));
        if (!stays) {
          const mark = withExpression(this.#read, row?.mark ?? noMark, { ...one, now });
          const declared = { ...one, ...key, mark, workerId };
          void (row === undefined ? addSchedule(tx, declared, name) : redeclareSchedule(tx, declared));
        }
        return { ...one, ...key };
      });
      return now;
    });
  }

  async #transaction<Result>(
    now: number | undefined,
    work: (tx: Connection, now: number) => Promise<Result>,
  ): Promise<Result> {
    const { store } = this.#parts;
    try {
      return await transaction(store, async (tx) => {
        const ofDatabase = await beginSchedules(tx);
        return work(tx, Math.floor(now ?? ofDatabase + this.#aheadMs));
      });
    } catch (error) {
      // A statement that was not awaited fails the commit, and is the cause of that error.
      const refusal = (error as Error).cause ?? error;
      const grant = `grant select, insert, update on ${quoteSchema(store.schema)}.schedule to ROLE;`;
      const explained = explainRights(refusal, `A route with a schedule needs: ${grant}`);
      throw explained === refusal ? error : explained;
    }
  }
}

interface Declaring {
  readonly workerId: string | undefined;
  readonly yields: boolean;
  readonly now?: number | undefined;
}

/** Finds the row of each route: the one that was last declared under its name, or else one that has had any of its names. */
function rowsOf(
  all: readonly Scheduled[],
  rows: readonly ScheduleRow[],
): ReadonlyMap<Scheduled, ScheduleRow> {
  const found = new Map<Scheduled, ScheduleRow>();
  const free = new Set(rows);
  function assign(fits: (one: Scheduled, row: ScheduleRow) => boolean): void {
    for (const one of all.filter((one) => !found.has(one))) {
      const row = free.values().find((row) => fits(one, row));
      if (row !== undefined && free.delete(row)) found.set(one, row);
    }
  }
  assign(({ route }, row) => row.route === route);
  assign(({ names }, row) => names.includes(row.route) || names.includes(row.name));
  return found;
}

/** A new route may have the name that another schedule began with. */
const freeName = (name: string, rows: readonly ScheduleRow[]): string =>
  rows.some((row) => row.name === name) ? freeName(`${name}+`, rows) : name;
