import { join } from "node:path";
import { entryPointsIn } from "../../scripts/entry-points.ts";
import type * as io from "../../src/cli/io.ts";
import type * as redact from "../../src/cli/output/redact.ts";
import type * as program from "../../src/cli/program.ts";
import { apiNames } from "./api-names.ts";
import { importReleased, releasedPackage } from "./build-release.ts";
import { flagsOf } from "./flags-of.ts";
import type { Released } from "./releases.ts";

/** The names that belong to each export or command. */
export type Names = ReadonlyMap<string, readonly string[]>;

/** Returns what a release exports. */
export async function apiOf(commit: Released): Promise<Names> {
  const folder = releasedPackage(commit);
  const files = Object.entries(entryPointsIn(folder)).map(
    ([name, file]) => [name, join(folder, file)] as const,
  );
  return apiNames(Object.fromEntries(files));
}

/** Returns a release's commands and their flags. It leaves out the names of values, which may change. */
export async function commandsOf(commit: Released): Promise<Names> {
  const files = ["src/cli/program.ts", "src/cli/io.ts", "src/cli/output/redact.ts"];
  const cli = (await importReleased(commit, files)) as typeof program & typeof io & typeof redact;
  const isFlag = (word: string): boolean => word.startsWith("-");
  const commands = flagsOf(cli.createProgram(cli.processIo(cli.redactFor({}))), "inbox");
  return new Map(commands.map(([command, words]) => [command, words.filter(isFlag)]));
}
