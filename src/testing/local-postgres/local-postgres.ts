import type { Client } from "pg";
import { setTimeout as sleep } from "node:timers/promises";
import { serverIn, startServer, type PostgresServer } from "./server.ts";

/** A server that the commands of one directory share. */
export interface LocalPostgres {
  /** With user and password: do not log it. */
  readonly url: string;
  readonly port: number;
  /** Stops the server unless another process uses it. */
  leave(): Promise<void>;
}

/** Every user of the server holds this advisory lock, so that the last one knows it is alone. */
const lock = "hashtext('inbox local postgres')";
const patienceMs = 60_000;

/** Uses the server that runs in a directory, or starts one. */
export async function joinLocalPostgres(
  directory: string,
  pg: { readonly Client: typeof Client },
): Promise<LocalPostgres> {
  for (const deadline = performance.now() + patienceMs; ; await sleep(50)) {
    const server = serverIn(directory);
    const client = server && (await signIn(server, pg));
    if (server && client)
      return { url: server.url, port: server.port, leave: () => leave(directory, server, client) };
    try {
      await startServer({ directory });
    } catch (error) {
      // Another process may be starting or stopping it at this moment.
      const shared = /lock file "postmaster\.pid" already exists/.test(String(error));
      if (!shared || performance.now() > deadline) throw error;
    }
  }
}

async function signIn(
  { url }: PostgresServer,
  pg: { readonly Client: typeof Client },
): Promise<Client | undefined> {
  const client = new pg.Client({ connectionString: url, connectionTimeoutMillis: 5_000 });
  client.on("error", () => undefined);
  try {
    await client.connect();
    await client.query(`select pg_advisory_lock_shared(${lock})`);
    return client;
  } catch {
    await client.end().catch(() => undefined);
    return undefined;
  }
}

async function leave(directory: string, { pid }: PostgresServer, client: Client): Promise<void> {
  let alone = false;
  try {
    await client.query(`select pg_advisory_unlock_shared(${lock})`);
    const { rows } = await client.query<{ alone: boolean }>(`select pg_try_advisory_lock(${lock}) as alone`);
    alone = rows[0]?.alone === true;
  } catch {
    // The server is gone already.
  }
  // While this connection holds the lock, nobody else can join.
  if (alone) process.kill(pid, "SIGINT");
  await client.end().catch(() => undefined);
  // The server removes its pid file last.
  for (
    const deadline = performance.now() + patienceMs;
    alone && performance.now() < deadline;
    await sleep(10)
  ) {
    if (serverIn(directory) === undefined) return;
  }
}
