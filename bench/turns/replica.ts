import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundle } from "../../scripts/bundle.ts";
import { generatePrismaClient } from "../../test/orm/prisma-client.ts";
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

async function bundlePrismaClient(): Promise<string> {
  const file = join(import.meta.dirname, "../..", await generatePrismaClient());
  return pathToFileURL(await bundle(file)).href;
}

/** A side rests during the turns of the others. V8 would sometimes shrink its heap for that, which costs it a fifth of its rate. */
const neverIdle = ["--no-memory-reducer"];

/** Starts a side's program. Calls reject if the process ends or hangs. */
export async function startReplica(job: Job): Promise<Replica> {
  const file = join(import.meta.dirname, "../sides", `${job.program}.ts`);
  const given: Job = { ...job, prismaClient: job.orm === "Prisma" ? await bundlePrismaClient() : undefined };
  const { pid, port, ask, stop } = await startProgram<Request>(file, given, neverIdle);
  return { pid, port, take: (turn) => ask<number[]>(turn), usage: () => ask<Usage>("usage"), stop };
}
