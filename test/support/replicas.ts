import { execFile } from "node:child_process";
import {
  appendFileSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import pg from "pg";
import { account, startServer, type StartedServer } from "../../src/testing/local-postgres/server.ts";
import { startFaultProxy } from "./fault-proxy.ts";
import { killWithUs } from "./kill-with-us.ts";
import { copyData } from "./server.ts";

/** A primary and a standby that follows it. */
export interface Replicas {
  /** Always leads to the primary, as the address of a managed service does. */
  readonly url: string;
  /** The servers themselves, the primary first. For drivers that look for the primary. */
  readonly urls: readonly string[];
  /** From now on the standby gets nothing, and what the primary commits will be missing after a failover. */
  cutReplication(): void;
  /** Kills the primary with SIGKILL and starts it again. */
  killPrimary(): Promise<void>;
  /**
   * Kills the primary, or leaves it running for those who still know it, and makes the standby the new one. `silent`: killed, and no
   * connection says so, as if its host had lost its power.
   */
  failOver(old?: "killed" | "silent" | "left running"): Promise<void>;
  /** Removes the old primary, if there is one, and copies the new one to have a standby again. */
  addStandby(): Promise<void>;
  stop(): Promise<void>;
}

interface Member {
  readonly directory: string;
  server: StartedServer;
  guard: { cancel(): void };
}

const settings = {
  fsync: "off",
  wal_retrieve_retry_interval: "100ms",
  wal_keep_size: "1GB",
  max_wal_size: "1GB",
};
const patienceMs = 60_000;
const followed = "select count(*) = 1 from pg_stat_replication where state = 'streaming'";

/** Starts both. `synchronous`: a commit waits until the standby has it. */
export async function startReplicas(replication: "synchronous" | "asynchronous"): Promise<Replicas> {
  const home = mkdtempSync(join(tmpdir(), "inbox-replicas-"));
  if (account !== undefined) chownSync(home, account.uid, account.gid);
  let copies = 0;
  const newDirectory = (): string => {
    const directory = join(home, String(++copies));
    mkdirSync(directory, { mode: 0o755 });
    if (account !== undefined) chownSync(directory, account.uid, account.gid);
    return directory;
  };
  const start = async (directory: string, port?: number): Promise<Member> => {
    const server = await startServer({ directory, port, settings });
    return { directory, server, guard: killWithUs(server.pid) };
  };
  const end = async ({ directory, server, guard }: Member): Promise<void> => {
    await server.stop("SIGKILL");
    guard.cancel();
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  };

  const first = newDirectory();
  await copyData(first);
  let primary = await start(first);
  let standby: Member | undefined;
  let old: Member | undefined;
  const address = { host: "127.0.0.1", port: primary.server.port };
  const front = await startFaultProxy(address);
  let replicationProxy = await startFaultProxy({ host: "127.0.0.1", port: primary.server.port });

  const replicas: Replicas = {
    url: withPort(primary.server.url, front.port),
    get urls() {
      return [primary, standby ?? old].flatMap((member) => member?.server.url ?? []);
    },
    cutReplication() {
      replicationProxy.refuses = true;
      replicationProxy.cutAll();
    },
    async killPrimary() {
      const { directory, server, guard } = primary;
      await server.stop("SIGKILL");
      guard.cancel();
      primary = await start(directory, server.port);
      if (standby !== undefined) await until(primary, followed);
    },
    async failOver(after = "killed") {
      if (standby === undefined) throw new Error("There is no standby.");
      front.refuses = true;
      if (after === "silent") front.goSilent();
      if (after !== "left running") await primary.server.stop("SIGKILL");
      if (after !== "silent") front.cutAll();
      old = primary;
      primary = standby;
      standby = undefined;
      await ask(primary, "select pg_promote()");
      // It would wait for a standby that does not exist yet.
      await synchronousStandbys(primary, "");
      address.port = primary.server.port;
      front.refuses = false;
    },
    async addStandby() {
      if (old !== undefined) await end(old);
      old = undefined;
      await replicationProxy.close();
      replicationProxy = await startFaultProxy({ host: "127.0.0.1", port: primary.server.port });
      const directory = newDirectory();
      await copyRunning(primary, directory, replicationProxy.port);
      standby = await start(directory);
      await until(primary, followed);
      if (replication === "synchronous") await synchronousStandbys(primary, "*");
    },
    async stop() {
      for (const member of [primary, standby, old]) if (member !== undefined) await end(member);
      await Promise.all([front.close(), replicationProxy.close()]);
      rmSync(home, { recursive: true, force: true, maxRetries: 5 });
    },
  };
  await replicas.addStandby();
  return replicas;
}

function withPort(url: string, port: number): string {
  const changed = new URL(url);
  changed.port = String(port);
  return changed.href;
}

async function connected<T>({ server }: Member, use: (client: pg.Client) => Promise<T>): Promise<T> {
  const client = new pg.Client({ connectionString: server.url });
  client.on("error", () => undefined);
  await client.connect();
  return use(client).finally(() => client.end());
}

const ask = (member: Member, sql: string): Promise<unknown> =>
  connected(member, async (client) => {
    const { rows } = await client.query<Record<string, unknown>>(sql);
    return Object.values(rows[0] ?? {})[0];
  });

async function until(member: Member, sql: string): Promise<void> {
  for (const deadline = performance.now() + patienceMs; (await ask(member, sql)) !== true; await sleep(20))
    if (performance.now() > deadline) throw new Error(`It never came true: ${sql}`);
}

/** `*`: commits wait for one standby, whichever it is. */
async function synchronousStandbys(member: Member, names: "" | "*"): Promise<void> {
  await ask(member, `alter system set synchronous_standby_names = '${names}'`);
  await ask(member, "select pg_reload_conf()");
  await until(member, `select current_setting('synchronous_standby_names') = '${names}'`);
}

/** Makes a standby of a copy, which PostgreSQL allows while it writes if it is told before and after. */
async function copyRunning(primary: Member, directory: string, replicationPort: number): Promise<void> {
  const data = join(directory, "data");
  await connected(primary, async (client) => {
    await client.query("select pg_backup_start('standby', true)");
    const from = join(primary.directory, "data");
    mkdirSync(data, { mode: 0o700 });
    // It gets the log from the primary.
    mkdirSync(join(data, "pg_wal"));
    const others = readdirSync(from).filter((name) => !/^(pg_wal|postmaster\..*)$/.test(name));
    await promisify(execFile)("cp", ["-R", ...others.map((name) => join(from, name)), data]).catch(
      (error: { readonly stderr: string }) => {
        // The server removes files meanwhile. The copy does not need them.
        const wrong = error.stderr.split("\n").filter((line) => !/^$|No such file or directory$/.test(line));
        if (wrong.length > 0) throw error;
      },
    );
    const { rows } = await client.query<{ labelfile: string }>("select labelfile from pg_backup_stop(false)");
    writeFileSync(join(data, "backup_label"), rows[0]!.labelfile);
  });
  writeFileSync(join(data, "standby.signal"), "");
  const { username, password } = new URL(primary.server.url);
  const source = `host=127.0.0.1 port=${replicationPort} user=${username} password=${password}`;
  appendFileSync(
    join(data, "postgresql.auto.conf"),
    `primary_conninfo = '${source}'\nsynchronous_standby_names = ''\n`,
  );
  if (account !== undefined)
    await promisify(execFile)("chown", ["-R", `${account.uid}:${account.gid}`, data]);
}
