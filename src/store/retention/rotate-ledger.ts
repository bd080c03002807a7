import { hasCode } from "../../errors.ts";
import { onlyValue, query, transaction, type StoreCore } from "../connection.ts";

export interface RotateOptions {
  /** How long ago the previous generation must have been closed before it is deleted, in milliseconds. */
  readonly windowMs: number;
  /** How far the clocks of producers may be ahead, in milliseconds. */
  readonly skewMs: number;
  /** The previous generation stays if it was closed after this time, even if its window is over. */
  readonly notAfter?: Date | undefined;
  /** How long to wait for transactions that have claimed messages, in milliseconds. New claims wait as long. */
  readonly lockTimeoutMs: number;
}

/**
 * `rotated`: a new generation is open. `too young`: the previous one may not be deleted yet. `window too short`: a consumer keeps its
 * ids for longer than the given window. `busy`: claims were in the way.
 */
export type Rotation = "rotated" | "too young" | "window too short" | "busy";

const rotateSql = `
select inbox.rotate($1::float8::bigint, $2::float8::bigint, coalesce($3::text::timestamptz, 'infinity')) as rotation`;

/** By a scan of the ledger. */
const endlessSql = `
select distinct m.consumer
  from inbox.ledger m
 where not exists (select from inbox.retention r where r.consumer = m.consumer and r.producer = '')
 order by m.consumer`;

/** Closes the current generation of the ledger, opens an empty one, and deletes the previous one. A crash on the way changes nothing. */
export async function rotateLedger(
  store: StoreCore,
  { windowMs, skewMs, notAfter, lockTimeoutMs }: RotateOptions,
): Promise<Rotation> {
  try {
    return await transaction(store, async (connection) => {
      void connection.rows("select set_config('lock_timeout', $1::text, true)", [`${lockTimeoutMs}ms`]);
      const values = [windowMs, skewMs, notAfter?.toISOString()];
      return onlyValue<Rotation>(connection.rows(rotateSql, values));
    });
  } catch (error) {
    if (isLocked(error)) return "busy";
    throw error;
  }
}

/** Consumers that have messages and no window. */
export const consumersWithoutWindow = async (store: StoreCore): Promise<readonly string[]> =>
  (await query<{ readonly consumer: string }>(store, endlessSql)).map(({ consumer }) => consumer);

/** Whether a lock was not free in time, or this side lost a deadlock. */
export const isLocked = (error: unknown): boolean => hasCode(error, "55P03") || hasCode(error, "40P01");
