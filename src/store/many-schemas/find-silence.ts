import { hasCode, ignore } from "../../errors.ts";
import { within } from "../../util/within.ts";
import { citusColumn } from "../doctor/citus-placement.ts";
import type { Driver, DriverConnection } from "../drivers/driver.ts";
import { inSchema } from "../in-schema.ts";
import { beginInTime, longestAnswerMs } from "./in-time.ts";

/** A schema or a worker of Citus that does not answer, although the server does. */
export interface Silence {
  /** The schema, or all schemas of the worker. */
  readonly schemas: ReadonlySet<string>;
  /** The server process of the probe, if even its time limit did not end it. */
  readonly blockedPid: number | undefined;
}

/** A driver without a connection beside the pool has to wait in the pool's line. */
const connectMs = 60_000;
const longestSearchMs = 15_000;

const serverSql = `
select pg_backend_pid() as pid, ${citusColumn},
       exists (select from pg_catalog.pg_stat_activity where pid = $1::int) as "isBlocked"`;

/** Reads the coordinator's catalog only. Group 0 is the coordinator. */
const workerSql = `
with placed as (
  select n.nspname::text as schema, p.groupid
    from pg_dist_shard s join pg_dist_placement p on p.shardid = s.shardid
    join pg_class c on c.oid = s.logicalrelid join pg_namespace n on n.oid = c.relnamespace
   where c.relname = 'migration' and p.groupid <> 0
)
select w.nodename as host, w.nodeport as port,
       (select json_agg(o.schema) from placed o where o.groupid = w.groupid) as schemas
  from placed p join pg_dist_node w on w.groupid = p.groupid and w.noderole = 'primary'
 where p.schema = $1::text`;

/** It takes no lock, so one locked schema does not count against its neighbours. */
const workerProbe = "select citus_check_connection_to_node($1::text, $2::int)";
const schemaProbe = "select from inbox.migration limit 1";

interface Server {
  readonly pid: number;
  readonly citus: boolean;
  readonly isBlocked: boolean;
}

interface CitusWorker {
  readonly host: string;
  readonly port: number;
  readonly schemas: readonly string[];
}

/**
 * Probes a schema and its worker, beside the pool if possible. Resolves with `undefined` if they answer, even with an error. Rejects if the
 * server itself does not. `before`: the last finding. While its probe is blocked, no other is sent, because each would keep a server process.
 */
export async function findSilence(
  driver: Driver,
  schema: string,
  before?: Silence,
): Promise<Silence | undefined> {
  const { driver: own, close } = driver.beside?.() ?? { driver, close: ignore };
  let connection: DriverConnection | undefined;
  try {
    connection = await own.connect(connectMs).catch(() => driver.connect(connectMs));
    const found = search(connection, schema, before);
    if (!(await within(found, longestSearchMs))) connection.discard();
    return await found;
  } finally {
    connection?.release();
    close();
  }
}

async function search(
  connection: DriverConnection,
  schema: string,
  before: Silence | undefined,
): Promise<Silence | undefined> {
  const server = (await connection.query<Server>(serverSql, [before?.blockedPid ?? 0])).rows[0]!;
  if (server.isBlocked) return before;
  const [worker] = server.citus ? (await connection.query<CitusWorker>(workerSql, [schema])).rows : [];
  const silenceOf = (schemas: readonly string[], end: ProbeEnd): Silence | undefined =>
    end === "answered"
      ? undefined
      : { schemas: new Set(schemas), blockedPid: end === "blocked" ? server.pid : undefined };
  const ofWorker =
    worker && silenceOf(worker.schemas, await probe(connection, workerProbe, [worker.host, worker.port]));
  return ofWorker ?? silenceOf([schema], await probe(connection, inSchema(schemaProbe, schema)));
}

type ProbeEnd = "answered" | "cancelled" | "blocked";

async function probe(connection: DriverConnection, text: string, values?: unknown[]): Promise<ProbeEnd> {
  beginInTime(connection);
  // With a shorter one, a worker that hangs would look like one that refuses.
  void connection.query(`set local citus.node_connection_timeout = ${longestSearchMs}`);
  const end = connection.query(text, values).then(
    (): ProbeEnd => "answered",
    (error: unknown): ProbeEnd => (hasCode(error, "57014") ? "cancelled" : "answered"),
  );
  // Two waits: if this process was held up, the first ends before the answer is read.
  if (!(await within(end, longestAnswerMs)) && !(await within(end, longestAnswerMs))) return "blocked";
  await connection.query("rollback");
  return end;
}
