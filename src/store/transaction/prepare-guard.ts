import { hasCode } from "../../errors.ts";
import type { DriverConnection } from "../drivers/driver.ts";

const lookEveryMs = 10_000;

/**
 * Finds a function of the application that is declared immutable, and seems to read a setting, the time, the user or a table. By
 * `pg_proc_oid_index`: lower ids come with PostgreSQL.
 */
const misdeclaredSql = `
select min(p.oid::regprocedure::text) as name
  from pg_catalog.pg_proc p, coalesce(pg_catalog.pg_get_function_sqlbody(p.oid), p.prosrc) as body
 where p.oid >= 16384 and p.provolatile = 'i' and p.probin is null
   and (body ~* '\\m(current_(setting|date|time|timestamp|user|role|schema)|session_user|localtime|localtimestamp)\\M|\\m(now|\\w+_timestamp|\\w*random\\w*)\\s*\\(\\s*\\)'
        or (p.pronargs = 0 and body ~* '\\w\\s*\\(|\\mfrom\\M'))
   and not exists (select from pg_catalog.pg_depend d
                    where d.classid = 'pg_catalog.pg_proc'::regclass and d.objid = p.oid and d.deptype = 'e')`;

/**
 * Says whether the statements of handlers may stay prepared. A kept plan holds the results of immutable functions. If such a function
 * reads the tenant from a setting, it works in statements that are planned each time, and a prepared one would keep the first tenant.
 */
export class PrepareGuard {
  readonly #onFound: (name: string) => void;
  #allows = false;
  /** By `performance.now()`. */
  #lookAt = 0;

  constructor(onFound: (name: string) => void) {
    this.#onFound = onFound;
  }

  /** False until the catalog has been read. */
  get allows(): boolean {
    return this.#allows;
  }

  /** Reads the catalog if that is due. Call it before BEGIN, so that an error does not abort the transaction. */
  look(connection: DriverConnection): void {
    const now = performance.now();
    // Behind a pooler, nothing is prepared.
    if (now < this.#lookAt || connection.server?.() === undefined) return;
    this.#lookAt = now + lookEveryMs;
    connection.query<{ readonly name: unknown }>(misdeclaredSql).then(
      ({ rows: [row] }) => {
        this.#allows = row?.name === null;
        if (typeof row?.name === "string") this.#onFound(row.name);
      },
      (error: unknown) => {
        this.#allows = false;
        // Some installations hide the code of functions. Each try would be an error in the server's log.
        if (hasCode(error, "42501")) this.#lookAt = Infinity;
      },
    );
  }
}
