import { onlyValue, query, type StoreCore } from "../connection.ts";
import { refuseBelowHistory } from "../history/old-history.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";
import { changeRetention } from "./move-horizons.ts";

/** Whose ids: those of all effects, of a consumer's messages, or of its messages from one producer. */
export type RetentionScope =
  | "effects"
  | {
      /** The consumer's name. */
      readonly consumer: string;
      /** Only the ids of this producer. */
      readonly producer?: string | undefined;
    };

/** By primary key. A new row of a producer begins with what is already deleted of its consumer. */
const setSql = `
insert into inbox.retention as r (consumer, producer, window_ms, deleted_to, horizon)
select $1::text, $2::text, $3::float8::bigint, coalesce(c.deleted_to, '-infinity'), coalesce(c.horizon, '-infinity')
  from (select) as one
  left join inbox.retention c on c.consumer = $1::text and c.producer = ''
on conflict (consumer, producer) do update set window_ms = excluded.window_ms, wanted_at = excluded.wanted_at`;

/**
 * While a message is known, so are the effects that its handler requested. A null is a window without end. Without a window of their own,
 * effects are kept for 30 days at least, as ids are.
 */
export const effectsWindowSql = `
select case when bool_and(r.window_ms is not null) is not false
            then greatest(max(r.window_ms), case when bool_or(r.consumer = '>') is not true then 30 * 86400000::bigint end) end::float8
  from inbox.retention r
 where r.consumer <> ''`;

/** By a scan of the ledger. */
const countSql = `
select count(*)::float8 as count
  from inbox.ledger m
 where m.consumer = $1::text
   and case when $2::text = ''
            then m.producer not in (select r.producer from inbox.retention r where r.consumer = $1::text)
            else m.producer = $2::text end
   and m.processed_at < clock_timestamp() - $3::float8 * interval '1 millisecond'`;

/** By a scan of the table. */
const countEffectsSql = `
select count(*)::float8 as count
  from inbox.effect f
 where f.requested_at < clock_timestamp() - $1::float8 * interval '1 millisecond'`;

const keyOf = (scope: RetentionScope): readonly [consumer: string, producer: string] =>
  scope === "effects" ? [">", ""] : [scope.consumer, scope.producer ?? ""];

/** Sets how long ids are kept, and records who decided it. What is deleted stays deleted. */
export async function setWindow(
  store: StoreCore,
  scope: RetentionScope,
  windowMs: number | "forever",
  decider: Decider,
): Promise<void> {
  if (scope !== "effects" && windowMs !== "forever")
    await refuseBelowHistory(store, scope.consumer, windowMs);
  await changeRetention(store, async (connection) => {
    const [consumer, producer] = keyOf(scope);
    const subject = { producer: producer === "" ? undefined : producer, windowMs };
    await insertDecision(connection, decider, { kind: "window", queue: consumer, subject });
    await connection.rows(setSql, [consumer, producer, windowMs === "forever" ? null : windowMs]);
  });
}

/** How many ids are older than a window, without regard to sources that made no progress. */
export const countOlder = (store: StoreCore, scope: RetentionScope, windowMs: number): Promise<number> =>
  onlyValue(
    scope === "effects"
      ? query(store, countEffectsSql, [windowMs])
      : query(store, countSql, [...keyOf(scope), windowMs]),
  );

/** How long effects are kept: at least as long as the longest window of a consumer. `undefined`: none are deleted. */
export const effectsWindow = (store: StoreCore): Promise<number | undefined> =>
  onlyValue(query(store, effectsWindowSql));
