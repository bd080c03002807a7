import { join } from "node:path";
import { startProgram } from "../start-program.ts";
import type { Job, Request, Turn, Usage } from "./job.ts";

/** A measured process. */
export interface Replica {
  readonly pid: number;
  /** The port for webhooks. */
  readonly port: number | undefined;
  /** Resolves with the latencies when the process has finished the turn's messages. */
  take(turn: Turn): Promise<number[]>;
  usage(): Promise<Usage>;
  stop(): Promise<void>;
}

/** Starts a side's program. Calls reject if the process ends or hangs. */
export async function startReplica(job: Job): Promise<Replica> {
  const file = join(import.meta.dirname, "../sides", `${job.program}.ts`);
  const { pid, port, ask, stop } = await startProgram<Request>(file, job);
  return { pid, port, take: (turn) => ask<number[]>(turn), usage: () => ask<Usage>("usage"), stop };
}
