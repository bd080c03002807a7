import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { onTestEnd, type Scope } from "./cleanup.ts";
import { freePort } from "./pgbouncer.ts";
import { until } from "./wait.ts";

/** Where the program is, or undefined where it is not installed. */
export const pgpoolPath: string | undefined = ["/usr/sbin/pgpool", "/usr/local/bin/pgpool"].find(existsSync);

/** Starts Pgpool-II, which sends every read that it can to the standby. Resolves with its URL. It ends with the test. */
export async function startPgpool(
  t: Scope,
  [primary, standby]: readonly string[],
  primaryNode = 0,
): Promise<string> {
  const url = new URL(primary!);
  const standbyNode = 1 - primaryNode;
  const directory = mkdtempSync(join(tmpdir(), "inbox-pgpool-"));
  const settings = {
    backend_clustering_mode: "streaming_replication",
    listen_addresses: "127.0.0.1",
    port: await freePort(),
    pcp_listen_addresses: "127.0.0.1",
    pcp_port: await freePort(),
    socket_dir: directory,
    pcp_socket_dir: directory,
    logdir: directory,
    pid_file_name: join(directory, "pid"),
    num_init_children: 16,
    sr_check_user: url.username,
    sr_check_password: url.password,
    backend_hostname0: "127.0.0.1",
    [`backend_port${primaryNode}`]: url.port,
    [`backend_weight${primaryNode}`]: 0,
    backend_hostname1: "127.0.0.1",
    [`backend_port${standbyNode}`]: new URL(standby!).port,
    [`backend_weight${standbyNode}`]: 1,
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name} = '${value}'\n`);
  writeFileSync(join(directory, "pgpool.conf"), lines.join(""));
  writeFileSync(join(directory, "pool_passwd"), `${url.username}:TEXT${url.password}\n`);
  writeFileSync(join(directory, "pcp.conf"), "");
  const flags = ["-n", "-f", join(directory, "pgpool.conf"), "-F", join(directory, "pcp.conf")];
  const child = spawn(pgpoolPath!, flags, { stdio: ["ignore", "ignore", "pipe"] });
  let said = "";
  child.stderr.on("data", (bytes: Buffer) => (said += bytes.toString()));
  const exited = once(child, "exit");
  onTestEnd(t, async () => {
    // With SIGTERM, it would wait for its clients.
    child.kill("SIGINT");
    await exited;
    rmSync(directory, { recursive: true, force: true });
  });
  url.port = String(settings.port);
  await until(() => {
    if (child.exitCode !== null) throw new Error(`pgpool ended with ${child.exitCode}: ${said}`);
    return said.includes("successfully started");
  });
  const client = new pg.Client({ connectionString: url.href });
  await client.connect();
  await client.end();
  return url.href;
}
