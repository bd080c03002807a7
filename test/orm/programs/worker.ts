// Runs one job in a process of its own, because ORMs and releases change shared classes. It sends the verdicts to its parent.
import { text } from "node:stream/consumers";
import { errorToStore } from "../../../src/message/error-text.ts";
import { newDatabase } from "./database.ts";
import { generate } from "./generate.ts";
import type { Job } from "./job.ts";
import { libraryOf } from "./library.ts";
import { parse } from "./program.ts";
import { Survey, type Verdict } from "./survey.ts";

async function showCalls(survey: Survey, program: string): Promise<void> {
  for (const { calls } of (await survey.alone(parse(program))).traces)
    for (const { began, ended, kind, names, ok, error } of calls)
      console.error(`${began}-${ended} ${kind} ${names.join()} ${ok ? "" : errorToStore(error)}`);
}

async function work({
  serverUrl,
  clientName,
  release,
  patienceMs,
  programs,
  shrinks,
}: Job): Promise<Verdict[]> {
  const library = await libraryOf(release);
  await using database = await newDatabase(serverUrl, library);
  await using survey = new Survey({ clientName, library, database, patienceMs });
  survey.shrinks = shrinks;
  const can = await survey.abilities();
  if (process.env["VERBOSE"] && typeof programs[0] === "string") await showCalls(survey, programs[0]);
  return await survey.run(programs.map((one) => (typeof one === "number" ? generate(one, can) : parse(one))));
}

const verdicts = await work(JSON.parse(await text(process.stdin)) as Job);
process.send!(verdicts, () => process.exit(0));
