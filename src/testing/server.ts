import { spawn } from "node:child_process";
import { mkdtempSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startServer } from "./local-postgres/server.ts";

/** Stops the server and removes its data when the pipe from this process closes: also if the process is killed. */
const guard = `
const { rmSync } = require("node:fs");
const [pid, directory] = process.argv.slice(1);
const signal = (name) => { try { return process.kill(Number(pid), name); } catch { return false; } };
process.on("SIGINT", () => undefined);
process.stdin.resume().on("close", () => {
  signal("SIGQUIT");
  const deadline = Date.now() + 10_000;
  const timer = setInterval(() => {
    if (signal(0) && Date.now() < deadline) return;
    clearInterval(timer);
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  }, 20);
});`;

/** Starts the PostgreSQL that npm ships, for as long as this process lives. It does not wait for the disk. Resolves with its URL. */
export async function startTestServer(): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), "inbox-testing-"));
  const { url, pid } = await startServer({
    directory,
    settings: { fsync: "off", synchronous_commit: "off", full_page_writes: "off", deadlock_timeout: "100ms" },
  });
  const watcher = spawn(process.execPath, ["-e", guard, String(pid), directory], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  watcher.unref();
  (watcher.stdin as Socket).unref();
  return url;
}
