import { fork, type ChildProcess } from "node:child_process";
import type { Random } from "../../../examples/demo/random.ts";

/** Processes that are replaced when they are gone. */
export interface Services {
  /** Kills one that is at work, but never the survivor. Returns its roles, `undefined` if none is at work. */
  killOne(random: Random): string | undefined;
  /** Works from the beginning to the end, so it shows what grows. */
  readonly survivor: ChildProcess;
  /** Ends that nobody asked for. */
  readonly unexpected: readonly string[];
  stop(): Promise<void>;
}

const survivorName = "survivor";

/** Starts one process for each list of roles, and the survivor, which has all of them. */
export function startServices(
  program: string,
  roles: readonly string[],
  env: Readonly<Record<string, string>>,
  log: (text: string) => void,
): Services {
  const atWork = new Map<ChildProcess, string>();
  const all = new Set<ChildProcess>();
  const unexpected: string[] = [];
  let stopping = false;

  function start(name: string, ownRoles: string): ChildProcess {
    const child = fork(program, {
      execArgv: [],
      env: { ...process.env, ...env, SOAK_NAME: name, SOAK_ROLES: ownRoles },
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    child.stderr!.on("data", (chunk: Buffer) => log(`${name}: ${chunk.toString()}`));
    child.once("message", () => name !== survivorName && atWork.set(child, ownRoles));
    child.once("close", (code, signal) => {
      atWork.delete(child);
      all.delete(child);
      if (stopping) return;
      if (signal !== "SIGKILL") unexpected.push(`${name} ended with ${signal ?? code}`);
      start(name, ownRoles);
    });
    all.add(child);
    return child;
  }

  roles.forEach((ownRoles, i) => start(`${ownRoles} ${i + 1}`, ownRoles));
  return {
    killOne(random) {
      if (atWork.size === 0) return undefined;
      const [child, ownRoles] = random.pick([...atWork]);
      atWork.delete(child);
      return child.kill("SIGKILL") ? ownRoles : undefined;
    },
    survivor: start(survivorName, [...new Set(roles)].join(",")),
    unexpected,
    async stop() {
      stopping = true;
      const ends = [...all].map((child) => new Promise((resolve) => child.once("close", resolve)));
      for (const child of all) child.kill("SIGKILL");
      await Promise.all(ends);
    },
  };
}
