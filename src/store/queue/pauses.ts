import { query, transaction, type Connection, type StoreCore } from "../connection.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";

/** A consumer that someone has paused. */
export interface PausedConsumer extends Decider {
  /** The consumer's name. */
  readonly consumer: string;
  /** For how long, in milliseconds. */
  readonly pausedMs: number;
}

/** One probe of `decision_pause`: the last decision holds. */
const lastSql = `
select d.kind from inbox.decision d where d.queue = $1::text and d.kind in ('pause', 'resume') order by d.id desc limit 1`;

const saysPause = ([last]: readonly { readonly kind: string }[]): boolean => last?.kind === "pause";

/** Whether a consumer is paused. */
export const isPaused = async (store: StoreCore, consumer: string): Promise<boolean> =>
  saysPause(await query(store, lastSql, [consumer]));

/** The same, in an open transaction. */
const isPausedIn = async (connection: Connection, consumer: string): Promise<boolean> =>
  saysPause(await connection.rows(lastSql, [consumer]));

/** What a transaction sees of a pause. */
export interface PauseSeen {
  readonly isOn: boolean;
  /** Above `read committed`, a transaction does not see what was decided after it began. */
  readonly ageMs: number;
}

const seenSql = `
select (${lastSql}) as kind,
       case when current_setting('transaction_isolation') = 'read committed' then 0
            else extract(epoch from statement_timestamp() - transaction_timestamp()) * 1000 end::float8 as age`;

/** Reads the pause in the transaction of a handler. */
export async function readPauseIn(connection: Connection, consumer: string): Promise<PauseSeen> {
  const rows = await connection.rows<{ readonly kind: string; readonly age: number }>(seenSql, [consumer]);
  return { isOn: saysPause(rows), ageMs: Number(rows[0]!.age) };
}

/** The same, but a table that is missing, forbidden or locked gives its error, and leaves the transaction as it was. */
export async function tryReadPauseIn(
  connection: Connection,
  consumer: string,
  lockTimeoutMs: number,
): Promise<PauseSeen | { readonly error: unknown }> {
  void connection.rows("savepoint inbox_pause");
  void connection.rows("select set_config('lock_timeout', $1::text, true)", [String(lockTimeoutMs)]);
  const seen = await readPauseIn(connection, consumer).catch((error: unknown) => ({ error }));
  void connection.rows("rollback to savepoint inbox_pause");
  await connection.rows("release savepoint inbox_pause");
  return seen;
}

/** By `decision_pause`. */
const listSql = `
select d.queue as consumer, d.decided_by as by, d.reason as why,
       (extract(epoch from statement_timestamp() - d.decided_at) * 1000)::float8 as "pausedMs"
  from (select distinct on (d.queue) d.* from inbox.decision d
         where d.kind in ('pause', 'resume') order by d.queue, d.id desc) d
 where d.kind = 'pause'
 order by d.queue`;

/** The consumers that are paused now. */
export const listPaused = (store: StoreCore): Promise<readonly PausedConsumer[]> =>
  query<PausedConsumer>(store, listSql);

/** Scans of small tables. */
const knownSql = `
select s.consumer from inbox.source s
 union select w.queue from inbox.worker w where not starts_with(w.queue, '>')
 union select d.queue from inbox.decision d where d.kind in ('pause', 'resume')
 order by 1`;

/** The consumers that have used this schema. */
export const knownConsumers = async (store: StoreCore): Promise<readonly string[]> =>
  (await query<{ readonly consumer: string }>(store, knownSql)).map(({ consumer }) => consumer);

/** Pauses or resumes a consumer, and records who did. Resolves with false, and records nothing, if that changes nothing. */
export const recordPause = (
  store: StoreCore,
  { kind, consumer }: { readonly kind: "pause" | "resume"; readonly consumer: string },
  decider: Decider,
): Promise<boolean> =>
  transaction(store, async (connection) => {
    if ((await isPausedIn(connection, consumer)) === (kind === "pause")) return false;
    await insertDecision(connection, decider, { kind, queue: consumer, subject: { consumer } });
    return true;
  });
