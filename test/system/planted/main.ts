// `npm run planted -- --help`
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { Argument, Command, InvalidArgumentError } from "commander";
import { bugs, type Bug } from "./bugs.ts";
import { copyWorkingTree, root, withBug } from "./plant.ts";
import { runSimulation, type Ending } from "./run-simulation.ts";

function minutesOf(text: string): number {
  if (!(Number(text) > 0 && Number(text) <= 1_440))
    throw new InvalidArgumentError("It must be a number above 0, and at most 1440.");
  return Number(text);
}

const command = new Command("npm run planted --")
  .description("Plants one bug at a time in a copy of the source, and shows whether CI's seeds catch it.")
  .addArgument(new Argument("[bugs...]", "default: all").choices(bugs.map(({ name }) => name)))
  .option("--list", "shows the bugs, and runs nothing")
  .option("--minutes <number>", "the time limit of each run of the simulation", minutesOf, 15)
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse();
const { list, minutes } = command.opts<{ list?: boolean; minutes: number }>();
const chosen = bugs.filter(({ name }) => command.args.length === 0 || command.args.includes(name));
const logs = join(root, ".cache/planted");

if (list) for (const { name, file, harm } of chosen) console.log(`${name} (${file})\n  ${harm}`);
else process.exitCode = await tryAll();

async function tryAll(): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), "planted-"));
  // As root, the servers run under another account.
  chmodSync(directory, 0o755);
  process.once("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
  copyWorkingTree(directory);
  mkdirSync(logs, { recursive: true });
  console.error(`The output of each run is in ${relative(process.cwd(), logs)}.`);
  let caught = 0;
  for (const bug of chosen) {
    const { isCaught, text } = await tryBug(bug, directory);
    if (isCaught) caught++;
    console.log(`${bug.name}: ${text}`);
  }
  console.log(`${caught} of ${chosen.length} caught`);
  return caught === chosen.length ? 0 : 1;
}

async function tryBug(bug: Bug, directory: string): Promise<{ isCaught: boolean; text: string }> {
  const run = (script: readonly string[], log: string): Promise<Ending> =>
    runSimulation({ directory, script, limitMs: minutes * 60_000, log: join(logs, `${log}.log`) });
  const original = readFileSync(join(directory, bug.file), "utf8");
  try {
    writeFileSync(join(directory, bug.file), await withBug(bug, directory));
  } catch (error) {
    writeFileSync(join(directory, bug.file), original);
    return { isCaught: false, text: `does not build: ${(error as Error).message}` };
  }
  const ending = await run(["simulate:ci"], bug.name);
  writeFileSync(join(directory, bug.file), original);
  if (ending.kind === "held") return { isCaught: false, text: "missed: every seed holds" };
  if (ending.kind !== "failed") return { isCaught: false, text: `not caught: ${describe(ending)}` };
  // A seed that fails anyway would catch every bug.
  const control = await run(["simulate", "--", "--only", ending.seed], `${bug.name}.without`);
  if (control.kind === "held") return { isCaught: true, text: `caught by ${describe(ending)}` };
  return { isCaught: false, text: `unclear: ${describe(ending)}\n  Without the bug: ${describe(control)}` };
}

function describe(ending: Exclude<Ending, { kind: "held" }>): string {
  switch (ending.kind) {
    case "failed":
      return `seed ${ending.seed}: ${ending.finding}`;
    case "gap":
      return `every seed holds, but this was never exercised: ${ending.missing}`;
    case "timed-out":
      return `the time limit of ${minutes} minutes ran out`;
    case "crashed":
      return `the simulation crashed: ${ending.reason}`;
  }
}
