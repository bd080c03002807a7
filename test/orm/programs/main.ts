// npm run programs: runs generated handlers through each client. See test/system/README.md.
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { Permits } from "../../../src/util/permits.ts";
import type { Released } from "../../releases/releases.ts";
import { startTestServer } from "../../support/server.ts";
import { clientNames, type ClientName } from "./clients.ts";
import { describeFault, runJob, seedsFrom, type Job } from "./job.ts";
import type { Verdict } from "./survey.ts";

const { values: flags } = parseArgs({
  options: {
    client: { type: "string", default: clientNames.join() },
    seed: { type: "string", default: "1" },
    programs: { type: "string", default: "200" },
    play: { type: "string", multiple: true },
    release: { type: "string" },
    against: { type: "string" },
    parallel: { type: "string", default: "2" },
    json: { type: "string" },
  },
});

/** How often a program runs on each side before a difference counts. Its tasks race, so one run proves nothing. */
const replays = 10;

const isRight = ({ isApplied, faults, excused }: Verdict): boolean =>
  isApplied && faults.length + excused.length === 0;

const countsOf = (labels: readonly string[]): string[] =>
  [...Map.groupBy(labels, (label) => label)].map(([label, same]) => `  ${same.length} × ${label}`);

/** Lists the programs that a release applies rightly, and that are refused now. */
async function newlyRefused(job: Job, now: readonly Verdict[], release: Released): Promise<string[]> {
  const before = await runJob({ ...job, release, shrinks: 0 });
  const suspects = now
    .filter(({ isApplied }, at) => !isApplied && isRight(before[at]!))
    .map(({ program }) => program);
  const again = {
    ...job,
    shrinks: 0,
    programs: suspects.flatMap((program) => Array<string>(replays).fill(program)),
  };
  const [ours, theirs] =
    suspects.length === 0 ? [[], []] : [await runJob(again), await runJob({ ...again, release })];
  const timesRight = (verdicts: readonly Verdict[], program: string): number =>
    verdicts.filter((verdict) => verdict.program === program && isRight(verdict)).length;
  const refused = suspects.filter(
    (program) => timesRight(ours, program) === 0 && timesRight(theirs, program) > replays / 2,
  );
  const wrong = before.filter(({ faults }) => faults.length > 0).length;
  return [
    `  ${release}: ${before.filter(isRight).length} applied rightly, ${wrong} with a fault`,
    `  refused now: ${refused.length}, and ${suspects.length - refused.length} whose tasks race on both sides`,
    ...refused.map(
      (program) =>
        `    ${program}\n      ${ours.find((one) => one.program === program && one.refusal)?.refusal}`,
    ),
  ];
}

async function survey(serverUrl: string, clientName: ClientName): Promise<boolean> {
  const programs = flags.play ?? seedsFrom(Number(flags.seed), Number(flags.programs));
  const release = flags.release as Released | undefined;
  const job = { serverUrl, clientName, release, programs, patienceMs: 3_000, shrinks: flags.play ? 0 : 4 };
  const verdicts = await runJob(job);
  if (flags.json) writeFileSync(`${flags.json}/${clientName}.json`, JSON.stringify(verdicts, undefined, 1));
  const wrong = verdicts.filter(({ faults }) => faults.length > 0);
  const applied = verdicts.filter(({ isApplied }) => isApplied).length;
  const lines = [
    `${clientName}: ${verdicts.length} programs, ${applied} applied, ${wrong.length} with a fault`,
    ...countsOf(verdicts.flatMap(({ faults, excused }) => [...faults, ...excused])),
    ...wrong
      .filter(({ shrunk }) => shrunk ?? flags.play)
      .map((verdict) => `  ${describeFault(clientName, verdict)}`),
    ...(flags.play ? countsOf(verdicts.flatMap(({ refusal }) => refusal ?? [])) : []),
    ...(flags.against ? await newlyRefused(job, verdicts, flags.against as Released) : []),
  ];
  console.log(lines.join("\n"));
  return wrong.length === 0;
}

const chosen = flags.client.split(",") as ClientName[];
const unknown = chosen.find((name) => !clientNames.includes(name));
if (unknown !== undefined)
  throw new Error(`There is no client "${unknown}". The clients are: ${clientNames.join(", ")}.`);
const server = await startTestServer({ max_connections: 300 }, "trust");
try {
  const permits = new Permits(Number(flags.parallel));
  const held = await Promise.all(chosen.map((name) => permits.with(() => survey(server.url, name))));
  process.exitCode = held.every(Boolean) ? 0 : 1;
} finally {
  await server.stop();
}
