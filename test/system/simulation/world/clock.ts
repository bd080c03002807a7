import type pg from "pg";
import { dayMs } from "../protocol.ts";

const functions = {
  now: "stable",
  transaction_timestamp: "stable",
  statement_timestamp: "stable",
  clock_timestamp: "volatile",
};

/**
 * The time of the database and the producers. In a server of the simulation's own, PostgreSQL's functions for the time are replaced
 * with others that add an offset. The clock starts in the past, so that the times of a broker make no message late.
 */
export class Clock {
  readonly #pool: pg.Pool;
  #offsetMs = 0;

  constructor(pool: pg.Pool) {
    this.#pool = pool;
  }

  get isInstalled(): boolean {
    return this.#offsetMs !== 0;
  }

  /** Milliseconds since 1970. */
  now(): number {
    return Date.now() + this.#offsetMs;
  }

  /** Call it before the schemas are created, because their defaults refer to the functions. */
  async install(): Promise<void> {
    await this.jump(-1_000 * dayMs);
    await this.#forEach(
      (name, volatility) => `alter function pg_catalog.${name}() rename to real_${name};
        create function pg_catalog.${name}() returns timestamptz language plpgsql ${volatility}
        as $$ begin return pg_catalog.real_${name}() + pg_catalog.clock_offset(); end $$`,
    );
  }

  /** Only the offset is replaced, so the plans of statements that ask for the time stay valid. */
  async jump(ms: number): Promise<void> {
    await this.#pool.query(
      `create or replace function pg_catalog.clock_offset() returns interval language sql stable
       as $$ select interval '${(this.#offsetMs + ms) / 1_000} seconds' $$`,
    );
    this.#offsetMs += ms;
  }

  async remove(): Promise<void> {
    if (!this.isInstalled) return;
    await this.#forEach(
      (name) =>
        `drop function pg_catalog.${name}(); alter function pg_catalog.real_${name}() rename to ${name}`,
    );
  }

  async #forEach(statementOf: (name: string, volatility: string) => string): Promise<void> {
    await this.#pool.query(
      Object.entries(functions)
        .map((entry) => statementOf(...entry))
        .join(";"),
    );
  }
}
