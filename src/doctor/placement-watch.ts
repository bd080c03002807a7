import { maxCharacters, type Log } from "../observe/log.ts";
import type { StoreCore } from "../store/connection.ts";
import { tablesApart } from "../store/doctor/citus-placement.ts";
import { isOutage } from "../store/outage.ts";
import { ifAny, type Problem } from "./check.ts";

/** The problem that these tables have, if there are any: they would commit separately from those on a worker. */
export const placementProblem = (tables: readonly string[]): Problem | undefined =>
  ifAny(tables, (list) => ({
    problem: `Citus has tables on workers, and does not manage ${list}.`,
    why: "Citus commits these tables separately from those on a worker. A crash between the two commits applies a message twice, or loses it.",
    fix: "Let Citus manage them. They stay on the coordinator (see docs/advanced/scaling.md):",
    commands: [
      `select citus_add_local_table_to_metadata(name, cascade_via_foreign_keys => true) from unnest(array[${tables.map(literal).join(", ")}]) as name;`,
    ],
  }));

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** A look reads the whole list of tables, which is long with many schemas. */
const lookEveryMs = 300_000;

/** Knows whether the inbox is placed safely in a cluster of Citus, and logs it if not. */
export class PlacementWatch {
  readonly #store: StoreCore;
  readonly #log: Log;
  #problem: string | undefined;
  #lookedAt = -Infinity;

  constructor(store: StoreCore, log: Log) {
    this.#store = store;
    this.#log = log;
  }

  /** What the last look found, and what to do about it. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Looks, unless it did so a few minutes ago. Never rejects. */
  async look(): Promise<void> {
    if (performance.now() - this.#lookedAt < lookEveryMs) return;
    this.#lookedAt = performance.now();
    try {
      const found = placementProblem(await tablesApart(this.#store));
      this.#problem = found && [found.problem, found.why, found.fix, ...(found.commands ?? [])].join(" ");
      if (found === undefined) return;
      // The log would cut a long statement.
      const withoutStatement = `${found.problem} ${found.why} inbox doctor prints the statement that mends this.`;
      const fits = this.#problem!.length <= maxCharacters;
      this.#log.repeated("error", "placement", fits ? this.#problem! : withoutStatement);
    } catch (error) {
      this.#lookedAt = -Infinity;
      // Others report a database that is away.
      if (!isOutage(error)) this.#log.failed("citus", "Could not read where Citus has the tables", error);
    }
  }
}
