import type { Log } from "../../observe/log.ts";

/** Notes whether handlers use their transaction. */
export interface HandlerUsage {
  /**
   * Called after each handler. `used`: whether it ran a statement, returned one, or asked for an effect. `touched`: whether it called
   * the `db` of an ORM that may not have sent a statement.
   */
  settled(used: boolean, touched: boolean): void;
}

const handlersBeforeWarning = 20;

const forgotten =
  "A handler called its db, but no statement ran, and its message counts as applied. A query is only sent when you await it " +
  "(Prisma, Drizzle, Knex) or execute it (Kysely).";

/**
 * Warns once if the first handlers all ignored their transaction. Whatever they write elsewhere does not
 * commit with the claim, so a crash can lose it or do it twice.
 */
export function createHandlerUsage(consumer: string, log: Log): HandlerUsage {
  let unused = 0;
  return {
    settled(used, touched) {
      if (touched && !used) log.repeated("warn", "idle db", forgotten);
      if (unused > handlersBeforeWarning) return;
      unused = used ? Number.POSITIVE_INFINITY : unused + 1;
      if (unused !== handlersBeforeWarning) return;
      log.warn(
        `The first ${unused} handlers of consumer ${JSON.stringify(consumer)} ran no statement on their tx and returned none. ` +
          "Only what is written through tx commits with the claim: an effect on another connection can be lost or doubled.",
      );
    },
  };
}
