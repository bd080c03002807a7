import { hexArray, textArray } from "../array.ts";
import { onlyValue, type Connection } from "../connection.ts";
import { keyDigestsOf } from "../effects/shared-ids.ts";
import type { EffectHistoryOutcome } from "./destination-history.ts";
import type { HistoryRow } from "./history-row.ts";

/** The `source` of an effect that waits to be sent again. */
export const resendSource = "(resend)";

/** Whether an effect of the history is sent again, or why not. `reused`: the cleanup has deleted its id, and a later request has that now. */
export type ResendAnswer = "queued" | "waiting" | "erased" | "expired" | "reused";

/** What names an effect of a destination. */
export type NamedEffect = Pick<HistoryRow, "digest" | "tenant" | "producer" | "messageId">;

const keyArraysOf = (destination: string, effects: readonly NamedEffect[]): readonly string[] =>
  keyDigestsOf(
    destination,
    effects.map(({ digest, tenant, producer, messageId }) => ({ digest, tenant, producer, id: messageId })),
  );

/** The function finds its rows by primary keys. */
const resendSql = `
select to_json(inbox.resend_effects($1::text::uuid[], $2::text::text[], $3::text::text[], $4::text::uuid[], $5::text::uuid[], $6::text::timestamptz,
                                    $7::boolean))::text`;

interface Resending {
  readonly destination: string;
  /** An effect whose earlier resend has ended since this time still counts as waiting, so that a count stays true. */
  readonly countedAt: Date;
  readonly isDryRun: boolean;
}

/** Queues effects of one destination again, in this order, and resolves with the answer for each. Bodies are copied as they are stored. */
export async function resendEffects(
  tx: Connection,
  rows: readonly HistoryRow<EffectHistoryOutcome>[],
  { destination, countedAt, isDryRun }: Resending,
): Promise<readonly ResendAnswer[]> {
  const [, families, reserved] = keyArraysOf(destination, isDryRun ? [] : rows);
  const values = [
    hexArray(rows.map(({ digest }) => digest)),
    textArray(rows.map(({ source }) => source)),
    textArray(rows.map(({ fingerprint }) => fingerprint)),
    families,
    reserved,
    countedAt.toISOString(),
    isDryRun,
  ];
  return JSON.parse(await onlyValue(tx.rows(resendSql, values))) as ResendAnswer[];
}

/** The function finds its rows by primary keys and attempt_digest. */
const renewSql =
  "select to_json(inbox.renew_effects($1::text::uuid[], $2::text::uuid[], $3::text::uuid[], $4::text::timestamptz, $5::text::bigint))::text";

interface Renewing {
  readonly destination: string;
  readonly until: Date;
  /** Without it, the call only answers. */
  readonly lifetimeMs: number | undefined;
}

/** Gives effects that had expired unsent by `until` a new lifetime, and resolves with their answers. `later`: it had not expired by then. */
export async function renewEffects(
  tx: Connection,
  effects: readonly NamedEffect[],
  { destination, until, lifetimeMs }: Renewing,
): Promise<readonly (ResendAnswer | "later")[]> {
  const values = [...keyArraysOf(destination, effects), until.toISOString(), lifetimeMs?.toString()];
  return JSON.parse(await onlyValue(tx.rows(renewSql, values))) as (ResendAnswer | "later")[];
}

/** By primary keys. */
const waitsSql = `
select exists (select from inbox.waiting w
                where w.position = (select f.position from inbox.effect f where f.digest = $1::text::uuid)
                  and w.source || '' = '${resendSource}' and w.state <> 'discarded')`;

/** Whether the effect with this digest waits to be sent again. */
export const resendWaits = (tx: Connection, digest: string): Promise<boolean> =>
  onlyValue(tx.rows(waitsSql, [digest]));
