import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { Released } from "../../releases/releases.ts";
import type { ClientName } from "./clients.ts";
import type { Verdict } from "./survey.ts";

export interface Job {
  readonly serverUrl: string;
  readonly clientName: ClientName;
  /** Default: the working tree. */
  readonly release?: Released | undefined;
  /** Seeds, or programs in their text form. */
  readonly programs: readonly (number | string)[];
  /** After this time, work counts as hanging. */
  readonly patienceMs: number;
  /** How many programs with a fault are shrunk. */
  readonly shrinks: number;
}

/** Runs programs in a new process and a new database. Resolves with a verdict for each. */
export async function runJob(job: Job): Promise<Verdict[]> {
  // Sequelize prints each rollback that fails.
  const child = fork(join(import.meta.dirname, "worker.ts"), { execArgv: ["--import", "tsx"], silent: true });
  let output = "";
  let verdicts: Verdict[] | undefined;
  for (const stream of [child.stdout!, child.stderr!])
    stream.on("data", (chunk: Buffer) =>
      process.env["VERBOSE"] ? process.stderr.write(chunk) : (output += String(chunk)),
    );
  child.once("message", (message) => (verdicts = message as Verdict[]));
  child.stdin!.end(JSON.stringify(job));
  await once(child, "close");
  if (verdicts === undefined)
    throw new Error(`The programs of ${job.clientName} did not end: ${output.slice(-2_000)}`);
  return verdicts;
}

export const seedsFrom = (first: number, count: number): number[] =>
  Array.from({ length: count }, (_, at) => first + at);

/** Describes the faults of a program, with the command that runs it again. */
export const describeFault = (
  clientName: ClientName,
  { faults, refusal, shrunk, program }: Verdict,
): string =>
  `${faults.join(", ")}${refusal ? ` (${refusal})` : ""}\n  npm run programs -- --client ${clientName} --play '${shrunk ?? program}'`;
