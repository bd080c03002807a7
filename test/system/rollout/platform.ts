import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { killWithUs } from "../../support/kill-with-us.ts";
import { freePorts } from "../../support/services/ports.ts";
import { inTime, until } from "../../support/wait.ts";

export interface Replica {
  readonly url: string;
  /** Asks it to stop, as systemd and Heroku do. Resolves with npm's exit code or signal. */
  stop(): Promise<number | string>;
}

/** Runs replicas of a program with `npm start`, behind a load balancer that asks `/health`. */
export class Platform {
  /** The URLs that get requests. */
  readonly inRotation = new Set<string>();
  /** All that the replicas have printed. */
  log = "";
  readonly #scope: Scope;
  readonly #env: NodeJS.ProcessEnv;
  readonly #directory = mkdtempSync(join(tmpdir(), "inbox-rollout-"));

  constructor(t: Scope, program: string, env: NodeJS.ProcessEnv) {
    this.#scope = t;
    // Bash replaces itself with the program, so npm's copy of a signal reaches the service.
    this.#env = {
      ...process.env,
      ...env,
      npm_config_script_shell: "bash",
      npm_config_update_notifier: "false",
    };
    const scripts = { start: `node ${JSON.stringify(program)}` };
    writeFileSync(join(this.#directory, "package.json"), JSON.stringify({ scripts }));
    onTestEnd(t, () => rmSync(this.#directory, { recursive: true }));
  }

  /** Resolves when a new replica is in rotation, or with `undefined` if it has ended without ever looking ready. */
  async launch(): Promise<Replica | undefined> {
    const { port } = await freePorts(["port"]);
    const url = `http://127.0.0.1:${port}`;
    const env = { ...this.#env, PORT: String(port) };
    const npm = spawn("npm", ["start", "--silent"], { cwd: this.#directory, env, detached: true });
    const guard = killWithUs(npm.pid!);
    for (const stream of [npm.stdout, npm.stderr])
      stream.on("data", (text) => (this.log += `${port}: ${text}`));
    let hasEnded = false;
    const ended = once(npm, "close").then(() => {
      hasEnded = true;
      guard.cancel();
      return npm.exitCode ?? npm.signalCode!;
    });
    onTestEnd(this.#scope, async () => {
      if (!hasEnded) process.kill(-npm.pid!, "SIGKILL");
      await ended;
    });

    await until(
      async () => hasEnded || (await isReady(url)),
      Boolean,
      () => this.log,
    );
    if (hasEnded) return undefined;
    void this.#balance(url);
    return {
      url,
      stop: async () => {
        process.kill(-npm.pid!, "SIGTERM");
        // The kernel merges two signals that come at the same moment.
        await sleep(50);
        npm.kill("SIGTERM");
        return inTime("the replica ended", ended, () => this.log);
      },
    };
  }

  async #balance(url: string): Promise<void> {
    this.inRotation.add(url);
    do await sleep(250);
    while (await isReady(url));
    this.inRotation.delete(url);
  }
}

const isReady = (url: string): Promise<boolean> =>
  fetch(`${url}/health`)
    .then((response) => response.text().then(() => response.ok))
    .catch(() => false);
