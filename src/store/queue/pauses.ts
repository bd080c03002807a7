import { textArray } from "../array.ts";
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

/** The condition of `decision_part_pause`. The kind `pause` is that of a whole consumer. */
export const isAboutPart =
  "d.kind in ('pause-route', 'resume-route', 'pause-destination', 'resume-destination')";

/** The second column of that index. Empty for a destination. */
export const routeDecided = "coalesce(d.subject ->> 'route', '')";

/** Whether the destination with the queue or the `ownQueue` `$1` is paused. One probe of `decision_part_pause`, which alone has this order. */
export const destinationPausedSql = `
coalesce((select d.kind = 'pause-destination' from inbox.decision d
           where d.queue between split_part($1::text, chr(1), 1) and split_part($1::text, chr(1), 1) and ${routeDecided} = '' and ${isAboutPart}
           order by d.queue desc, d.id desc limit 1), false)`;

/** What is paused of a consumer. */
export interface Pauses {
  /** Whether the whole consumer is paused. */
  readonly isOn: boolean;
  /** The names of its routes that are paused by themselves, with spaces between them. Missing if there are none. */
  readonly routes?: string | undefined;
}

/**
 * The columns of `Pauses`, for the `pauseValues` in `$1` to `$3`. One probe of `decision_pause`, and one of `decision_part_pause` for
 * each name of a route. A route stays paused when it is renamed, so the last decision about any of its names holds.
 */
export const pauseColumns = `
       coalesce((${lastSql}) = 'pause', false) as "isOn",
       (select string_agg(r.route, ' ')
          from (select distinct on (n.route) n.route, d.kind from unnest($2::text::text[], $3::text::text[]) as n (name, route)
                 cross join lateral (select d.id, d.kind from inbox.decision d
                                      where d.queue = $1::text and ${routeDecided} = n.name and ${isAboutPart}
                                      order by d.id desc limit 1) d
                 order by n.route, d.id desc) r
         where r.kind = 'pause-route') as routes`;

/** A consumer, with the routes that its store knows. */
export interface Paused extends Pick<StoreCore, "routes"> {
  readonly consumer: string;
}

export const pauseValues = ({ consumer, routes = [] }: Paused): readonly string[] => [
  consumer,
  textArray(routes.map(({ source }) => source)),
  textArray(routes.map(({ route }) => route)),
];

/** Reads what is paused of a consumer. */
export const readPauses = async (store: StoreCore, consumer: string): Promise<Pauses> =>
  (await query<Pauses>(store, `select ${pauseColumns}`, pauseValues({ consumer, routes: store.routes })))[0]!;

/** What a transaction sees of a pause. */
export interface PauseSeen extends Pauses {
  /** Above `read committed`, a transaction does not see what was decided after it began. */
  readonly ageMs: number;
}

const seenSql = `
select ${pauseColumns},
       case when current_setting('transaction_isolation') = 'read committed' then 0
            else extract(epoch from statement_timestamp() - transaction_timestamp()) * 1000 end::float8 as "ageMs"`;

/** Reads the pause in the transaction of a handler. */
export async function readPauseIn(connection: Connection, of: Paused): Promise<PauseSeen> {
  const [row] = await connection.rows<PauseSeen>(seenSql, pauseValues(of));
  // In a transaction of Prisma 8, each value is text.
  return { ...row!, isOn: String(row!.isOn).startsWith("t"), ageMs: Number(row!.ageMs) };
}

/** The same, but a table that is missing, forbidden or locked gives its error, and leaves the transaction as it was. */
export async function tryReadPauseIn(
  connection: Connection,
  of: Paused,
  lockTimeoutMs: number,
): Promise<PauseSeen | { readonly error: unknown }> {
  void connection.rows("savepoint inbox_pause");
  void connection.rows("select set_config('lock_timeout', $1::text, true)", [String(lockTimeoutMs)]);
  const seen = await readPauseIn(connection, of).catch((error: unknown) => ({ error }));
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

/** Pauses or resumes a consumer, and records who did. Resolves with false, and records nothing, if that changes nothing. */
export const recordPause = (
  store: StoreCore,
  { kind, consumer }: { readonly kind: "pause" | "resume"; readonly consumer: string },
  decider: Decider,
): Promise<boolean> =>
  transaction(store, async (connection) => {
    if (saysPause(await connection.rows(lastSql, [consumer])) === (kind === "pause")) return false;
    await insertDecision(connection, decider, { kind, queue: consumer, subject: { consumer } });
    return true;
  });
