import { queryByIndex, type StoreCore } from "../connection.ts";

const ageOf = (outcome: string): string =>
  `(extract(epoch from statement_timestamp() - max(t.last_at) filter (where t.outcome = '${outcome}')) * 1000)::float8 as ${outcome}`;

/** By `route_tally_pkey`. */
const ofRouteSql = `
select ${ageOf("applied")}, ${ageOf("ignored")} from inbox.route_tally t
 where t.consumer = $1::text and t.source = $2::text and t.hour > statement_timestamp() - interval '2 hours'`;

type Ages = Readonly<Record<"applied" | "ignored", number | undefined>>;

/** An ignored message is also counted as applied, within this time. */
const sameMessageMs = 50;

/**
 * Reads how many milliseconds ago any process applied a message of the route that stores under `source`.
 * Resolves with `Infinity` if none was applied lately, or if no handler took the last one.
 */
export async function lastAppliedMs(store: StoreCore, consumer: string, source: string): Promise<number> {
  const [row] = await queryByIndex<Ages>(store, ofRouteSql, [consumer, source]);
  const { applied = Infinity, ignored = Infinity } = row!;
  return applied + sameMessageMs < ignored ? applied : Infinity;
}
