import { randomUUID } from "node:crypto";
import { textArray } from "../array.ts";
import { query, transaction, type Connection, type StoreCore } from "../connection.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";
import { liftStoredPause } from "../queue/breakers.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { comparable, safeText } from "../safe-text.ts";
import type { InTransaction } from "./heartbeat.ts";

/** What a relay reports about one of its destinations. */
export interface RelayReport {
  readonly destination: string;
  readonly producer: string;
  readonly pausedForMs: number | undefined;
  /** Milliseconds since the last confirmation. */
  readonly lastSentMs: number | undefined;
  readonly sent: number;
  readonly failed: number;
  readonly inHand: number;
  readonly lastError: string | undefined;
  readonly rateLimited?: string | undefined;
  /** The last `erased` that the relay has obeyed. */
  readonly forgot?: string | undefined;
}

/**
 * By primary key, in the order of an erasure: one row for each destination. Without a new report it counts as gone after 30 seconds. After an erase, the relay
 * still sends the erased error, until it has read the answer to that report. So its errors are not stored until it confirms the erase in `forgot`.
 */
const reportSql = `
insert into inbox.worker as w (id, queue, lease_until, closed_at, report)
select $1::text::uuid, r.queue, clock_timestamp() + interval '30 seconds',
       case when $4::boolean then clock_timestamp() end, r.report::jsonb
  from unnest($2::text::text[], $3::text::text[]) as r (queue, report)
 order by r.queue collate "C"
on conflict (id, queue, source) do update
   set lease_until = excluded.lease_until, closed_at = excluded.closed_at,
       report = (w.report - '{pausedForMs,lastSentMs,lastError,rateLimited}'::text[]) || excluded.report
                || case when excluded.report -> 'lastError' is not null and w.report -> 'erased' is distinct from excluded.report -> 'forgot'
                        then '{"lastError": "erased"}' else '{}' end::jsonb
returning substr(w.queue, 2) as destination, w.report ->> 'tryNow' as "tryNow", w.report ->> 'tryTenants' as "tryTenants",
          w.report ->> 'erased' as erased`;

/** By `worker_open`. Reports keep this field. */
const tryNowSql = `
update inbox.worker set report = report || $2::text::jsonb
 where queue = $1::text and closed_at is null and lease_until > statement_timestamp()
returning 1`;

/** The same for one tenant. Several may be asked for between two reports. */
const tryTenantSql = `
update inbox.worker set report = jsonb_set(report, '{tryTenants}', coalesce(report -> 'tryTenants', '{}') || $2::text::jsonb)
 where queue = $1::text and closed_at is null and lease_until > statement_timestamp()`;

/** What a relay learns about a destination when it reports. */
export interface ReportAnswer {
  readonly destination: string;
  /** Changes each time that someone asks to try the destination now. */
  readonly tryNow: string | undefined;
  /** A JSON object, whose value for a tenant changes each time that someone asks to try that tenant now. */
  readonly tryTenants?: string | undefined;
  /** Changes each time that someone erases an effect which has failed there. */
  readonly erased: string | undefined;
}

/** Begins a `tryNow` that only ends the pauses. Any other `tryNow` also makes the effects that failed due. */
export const onlyPauses = "pauses ";

/** Resolves with false if no relay is running. */
async function askRelays(connection: Connection, destination: string, prefix = ""): Promise<boolean> {
  const request = JSON.stringify({ tryNow: prefix + randomUUID() });
  return (await connection.rows(tryNowSql, [comparable(destinationQueue(destination)), request])).length > 0;
}

/**
 * Ends the stored pause of a destination, and within two seconds that of its running relays. Resolves with false if no pause is stored.
 * Until they hear of it, the relays put off effects that are due. With `hurries: "all"`, they make those due again.
 */
export async function endPause(
  connection: Connection,
  destination: string,
  hurries: "all" | "none",
): Promise<boolean> {
  const wasStored = await liftStoredPause(connection, destination);
  if (wasStored) await askRelays(connection, destination, hurries === "all" ? "" : onlyPauses);
  return wasStored;
}

/** As `endPause`, but the pauses of other tenants' recipients stay. */
export async function endTenantsPause(
  connection: Connection,
  destination: string,
  tenant: string,
): Promise<boolean> {
  const request = JSON.stringify({ [comparable(tenant)!]: randomUUID() });
  const wasStored = await liftStoredPause(connection, destination, comparable(tenant));
  await connection.rows(tryTenantSql, [comparable(destinationQueue(destination)), request]);
  return wasStored;
}

/**
 * Makes the running relays of a destination try it within two seconds, even if it asked for its pause. They also make effects that
 * failed due. Effects with a `delayMs` keep waiting. It also ends the pause that is stored for the next relay or
 * scheduled call. Resolves with false, and records no decision, if no relay is running and no pause is stored.
 */
export const tryDestinationNow = (
  store: StoreCore,
  destination: string,
  decider: Decider,
): Promise<boolean> =>
  transaction(store, async (connection) => {
    const queue = destinationQueue(destination);
    const wasStored = await liftStoredPause(connection, destination);
    const wasAsked = await askRelays(connection, destination);
    if (!wasAsked && !wasStored) return false;
    await insertDecision(connection, decider, {
      kind: "retry",
      queue,
      subject: { destination, pause: "ended" },
    });
    return true;
  });

/** Stores what a relay reports about its destinations, for people. `closed`: this is the last report. */
export async function reportDestinations(
  store: StoreCore,
  relayId: string,
  reports: readonly RelayReport[],
  closed: boolean,
  inTransaction?: InTransaction,
): Promise<readonly ReportAnswer[]> {
  const texts = await Promise.all(
    reports.map(
      async ({ producer, pausedForMs, lastSentMs, sent, failed, inHand, lastError, rateLimited, forgot }) =>
        JSON.stringify({
          producer,
          pausedForMs,
          lastSentMs,
          sent,
          failed,
          inHand,
          rateLimited,
          forgot,
          lastError:
            lastError === undefined ? undefined : await store.sealer.sealText(safeText(lastError, 1_024)),
        }),
    ),
  );
  const values = [
    relayId,
    textArray(reports.map(({ destination }) => destinationQueue(destination))),
    textArray(texts),
    closed,
  ];
  return inTransaction === undefined
    ? query<ReportAnswer>(store, reportSql, values)
    : inTransaction((connection) => connection.rows<ReportAnswer>(reportSql, values));
}
