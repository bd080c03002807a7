import { execFile } from "node:child_process";
import { chownSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { postgresHome } from "../../src/testing/local-postgres/programs.ts";
import { account, startServer, type ServerOptions } from "../../src/testing/local-postgres/server.ts";
import { onTestEnd, type Scope } from "./cleanup.ts";
import { killWithUs } from "./kill-with-us.ts";

const cache = resolve(import.meta.dirname, "../../.cache");

/** A PostgreSQL server that a test can kill and start again. */
export interface TestServer {
  /** With user and password. It stays the same after a restart. */
  readonly url: string;
  /** Another one after a restart. */
  readonly pid: number;
  stop(): Promise<void>;
  /** Kills the server process with SIGKILL and waits until it is gone. */
  kill(): Promise<void>;
  /** Stops the server if it runs, and starts it on the same port. After a kill this recovers the data. */
  restart(): Promise<void>;
}

/** Where Debian installs a major version. */
export const debianHome = (major: string): string => `/usr/lib/postgresql/${major}`;

const homeOf = (major: string): string =>
  existsSync(join(cache, `postgres-${major}`))
    ? postgresHome([join(cache, `postgres-${major}`)])
    : debianHome(major);

/**
 * Starts a server in a new temporary directory, which `stop` removes. TEST_POSTGRES=14 uses `.cache/postgres-14`. The server
 * does not wait for the disk: tests kill processes, and the system keeps what a killed process has written. With `trust` it asks
 * for no password, which makes a connection much cheaper.
 */
export async function startTestServer(
  own: ServerOptions["settings"] = {},
  auth: "password" | "trust" = "password",
  major: string | undefined = process.env["TEST_POSTGRES"],
): Promise<TestServer> {
  const settings = { fsync: "off", ...own };
  const home = major ? homeOf(major) : postgresHome();
  const directory = mkdtempSync(join(tmpdir(), "inbox-postgres-"));
  await copyData(directory, home, major || "newest");
  if (auth === "trust")
    writeFileSync(join(directory, "data", "pg_hba.conf"), "host all all 127.0.0.1/32 trust\n");
  let server = await startServer({ directory, home, settings });
  let guard = killWithUs(server.pid);
  const { url, port } = server;
  return {
    url,
    get pid() {
      return server.pid;
    },
    async stop() {
      await server.stop();
      guard.cancel();
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
    },
    kill: () => server.stop("SIGKILL"),
    async restart() {
      await server.stop();
      guard.cancel();
      server = await startServer({ directory, home, settings, port });
      guard = killWithUs(server.pid);
    },
  };
}

/** A server for one test: to kill it, or for other settings. */
export async function ownServer(t: Scope, settings?: ServerOptions["settings"]): Promise<TestServer> {
  const server = await startTestServer(settings);
  onTestEnd(t, () => server.stop());
  return server;
}

/** Copies data that was created once: `initdb` takes seconds. */
export async function copyData(directory: string, home = postgresHome(), name = "newest"): Promise<void> {
  const template = join(cache, `postgres-data-${name}`);
  if (!existsSync(template)) {
    mkdirSync(cache, { recursive: true });
    const draft = mkdtempSync(`${template}.`);
    const server = await startServer({ directory: draft, home });
    await server.stop();
    // Another test file may have been faster.
    if (existsSync(template)) rmSync(draft, { recursive: true });
    else renameSync(draft, template);
  }
  if (account !== undefined) chownSync(directory, account.uid, account.gid);
  await promisify(execFile)("cp", ["-R", join(template, "data"), directory], { ...account });
}
