// Runs `inbox` as an operator would, with the module of the case's consumer.
import { spawn, type ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { PassThrough } from "node:stream";
import { pathToFileURL } from "node:url";
import { processIo, type Streams } from "../../../../src/cli/io.ts";
import { runProgram } from "../../../../src/cli/program.ts";
import { consumerOf, firstRelease, type Release } from "./service.ts";
import { World, worlds, type Job } from "./world.ts";

export interface Ended {
  readonly code: number;
  readonly output: string;
}

/** Writes a module whose default export is the result of a function of the player. A command loads each path only once. */
export function moduleFor(
  { job, release }: World,
  exported: "consumerFor" | "correctionFor",
  name: string,
): string {
  const path = join(dirname(job.bundle), `${job.id}-${randomUUID()}.mjs`);
  const values = [job, release, name].map((value) => JSON.stringify(value)).join();
  writeFileSync(
    path,
    `import { ${exported} } from "${pathToFileURL(job.bundle).href}";\nexport default ${exported}(${values});\n`,
  );
  return path;
}

/** A command in another process has a world of its own, which nobody reads. */
export const worldFor = (job: Job, release: Release): World =>
  worlds.get(job.id) ?? Object.assign(new World(job), { release });

export const consumerFor = (job: Job, release: Release, name: string) =>
  consumerOf(worldFor(job, release), name);

const envOf = ({ database }: World) => ({ DATABASE_URL: database.line.url, USER: "ann" });

/**
 * A consumer is renamed after the other event, so that event's commands are about the first name.
 * With a module, `retire` would reach more schemas than the doctor has named.
 */
const withModule = (world: World, words: readonly string[]): readonly string[] =>
  words.some((word) => word.startsWith("--module") || word === "retire")
    ? words
    : [...words, "--module", moduleFor(world, "consumerFor", firstRelease.name)];

/** Runs a command in this process, which saves the start of another. */
export async function runCommand(world: World, words: readonly string[]): Promise<Ended> {
  let output = "";
  const stream = new PassThrough().on("data", (bytes: Buffer) => (output += bytes.toString()));
  const streams = { env: envOf(world), stdin: stream, stdout: stream, stderr: stream } as unknown as Streams;
  world.journal.note(`$ inbox ${words.join(" ")}`);
  const code = await runProgram(
    withModule(world, words),
    processIo((text) => text, streams),
  );
  world.journal.note(`inbox ${words[0]} exits with ${code}: ${output.slice(0, 1_500)}`);
  return { code, output };
}

/** Starts a command that can be killed. */
export function spawnCommand(world: World, words: readonly string[]): ChildProcess {
  world.journal.note(`$ inbox ${words.join(" ")} &`);
  const program = `import("${pathToFileURL(world.job.bundle).href}").then((player) => player.runAsCommand())`;
  return spawn(process.execPath, ["-e", program, ...withModule(world, words)], {
    env: envOf(world),
    stdio: "ignore",
  });
}

export async function runAsCommand(): Promise<void> {
  process.exit(
    await runProgram(
      process.argv.slice(1),
      processIo((text) => text),
    ),
  );
}
