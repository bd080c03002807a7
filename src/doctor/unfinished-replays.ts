import { shellWord, showValue } from "../util/show-value.ts";
import type { LastRun } from "../store/replay/last-runs.ts";
import type { SourceRow } from "../store/sources/list-sources.ts";
import type { Stuck } from "../store/stuck/stuck.ts";
import { countedPart, ifAny, type Part, type Problem } from "./check.ts";

const isOpen = ({ state, isGivenUp }: LastRun): boolean => state !== "done" && !isGivenUp;

/** Whether only a replay will take these messages. A rebuild or a projection that is done may run as a service. */
export const waitsForReplay = ({ consumer, cause }: Stuck, runs: readonly LastRun[]): boolean =>
  cause === "no-process" &&
  runs.some((run) => run.consumer === consumer && (run.policy === "compensate" || isOpen(run)));

/** Whether a source stands still because its replay has not reached its end. The source of a file has another name than its run. */
export const isOfOpenReplay = ({ consumer, source, workers }: SourceRow, runs: readonly LastRun[]): boolean =>
  workers === 0 &&
  runs.some(
    (run) =>
      run.consumer === consumer &&
      isOpen(run) &&
      (run.policy === "compensate" ||
        run.source.startsWith(source) ||
        /^(history|ndjson|documents):/.test(source)),
  );

/** The commands that continue these runs. For a run that code has started, the command shows who did that. */
export const commandsFor = (runs: readonly LastRun[]): readonly string[] =>
  [
    ...new Set(runs.map((run) => run.command ?? `inbox replay list --consumer ${shellWord(run.consumer)}`)),
  ].slice(0, 5);

const endings = { killed: "was killed", stopped: "was stopped", failed: "has failed" } as const;

/** The problem of replays that have not reached their end, and of corrections with messages that someone has retried since. */
export function unfinishedReplays(runs: readonly LastRun[], stuck: readonly Stuck[]): Problem | undefined {
  const found = runs.flatMap((run): readonly (Part & { readonly run: LastRun })[] => {
    const { consumer, policy, state, source } = run;
    const name = `the ${policy === "compensate" ? "correction" : policy} ${showValue(consumer)}`;
    if (state === "running") return [];
    if (state !== "done" && isOpen(run))
      return [{ run, name, details: `${endings[state]} while it read ${showValue(source, 256)}` }];
    const waiting = stuck.find((one) => waitsForReplay(one, [run]));
    if (waiting === undefined) return [];
    return [{ run, name, details: `nothing takes ${countedPart(waiting, waiting.count).details}` }];
  });
  const unfinished = found.map(({ run }) => run);
  return ifAny(found, (list) => ({
    problem: `A replay is not finished: ${list}.`,
    why: "The replay has applied only a part of its messages, and does not go on by itself.",
    fix: [
      "Run the replay again. It skips the messages that it has applied.",
      "If it was a mistake, give it up instead: see docs/operations/replay.md.",
      unfinished.some(({ state }) => state === "failed") &&
        'If it has failed, remove the cause first: "inbox replay list --json" shows the error.',
      unfinished.every(({ command }) => command !== undefined)
        ? "In the directory in which it was started, run:"
        : "If its command is not recorded, repeat the command or the call that started it, with the same options:",
    ]
      .filter(Boolean)
      .join(" "),
    commands: commandsFor(unfinished),
  }));
}
