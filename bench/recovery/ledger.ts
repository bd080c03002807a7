import { randomUUID } from "node:crypto";
import pg from "pg";
import { admin } from "../setup.ts";

/** A stretch of time, by the clock `now`. */
export interface Period {
  readonly from: number;
  readonly to: number;
}

/** A service's own database. Its table `done` has a row for each event that took effect. */
export interface Ledger {
  readonly url: string;
  /** Runs a query that returns one number. */
  value(text: string, values?: unknown[]): Promise<number>;
  count(): Promise<number>;
  /** Returns how many events took effect each second. */
  rateIn(period: Period): Promise<number>;
  /** Rejects unless each of the events took effect once, in the order of its key. */
  verify(offered: number): Promise<void>;
  drop(): Promise<void>;
}

const faultsSql = `
select $1::int - count(distinct n)::int as lost, (count(*) - count(distinct n))::int as doubled,
       count(*) filter (where n < previous)::int as disordered
  from (select n, lag(n) over (partition by key order by at) as previous from done) as d`;

export async function createLedger(serverUrl: string): Promise<Ledger> {
  const name = `bench_${randomUUID().replaceAll("-", "")}`;
  const url = Object.assign(new URL(serverUrl), { pathname: name }).href;
  await admin(serverUrl, [`create database ${name}`]);
  await admin(url, ["create table done (n int, key text, at float8, replica int)"]);
  const pool = new pg.Pool({ connectionString: url, max: 1, idleTimeoutMillis: 0 });
  async function value(text: string, values: unknown[] = []): Promise<number> {
    const { rows } = await pool.query<unknown[]>({ text, values, rowMode: "array" });
    return Number(rows[0]![0]);
  }
  return {
    url,
    value,
    count: () => value("select count(*) from done"),
    rateIn: async ({ from, to }) =>
      (1_000 * (await value("select count(*) from done where at > $1 and at <= $2", [from, to]))) /
      (to - from),
    async verify(offered) {
      const { rows } = await pool.query<{ lost: number; doubled: number; disordered: number }>(faultsSql, [
        offered,
      ]);
      const { lost, doubled, disordered } = rows[0]!;
      if (lost !== 0 || doubled > 0 || disordered > 0)
        throw new Error(
          `Of ${offered} events, ${lost} were lost, ${doubled} were doubled and ${disordered} were out of order.`,
        );
    },
    async drop() {
      // The pool can end before its connection has closed.
      await pool.on("error", () => undefined).end();
      await admin(serverUrl, [`drop database ${name} with (force)`]);
    },
  };
}
