import type { Stranded } from "../store/doctor/stranded-effects.ts";
import { shellWord, showValue } from "../util/show-value.ts";
import { ifAny, type Problem } from "./check.ts";

/** The problem of effects whose destination is no longer declared, if there are any. The start and the doctor both report it. */
export function strandedProblem(stranded: readonly Stranded[]): Problem | undefined {
  const names = stranded.map((one) => `${showValue(one.destination)} of ${showValue(one.consumer)}`);
  const advice = new Set(stranded.map(adviceFor));
  return ifAny([...new Set(names)], (list) => ({
    problem: `Effects wait or are in quarantine for a destination that is no longer declared: ${list}.`,
    why: "No relay will send them, so the timers among them will never run.",
    fix: `${[...advice].join(" ")} Keep it until its last effect has ended. Cancel or discard an effect only if it must never happen.`,
    commands: [...new Set(stranded.flatMap(commandsFor))],
  }));
}

/** The names are not shortened, because people copy the line. */
function adviceFor({ consumer, destination, route }: Stranded): string {
  const line = `${JSON.stringify(destination)}: { route: ${JSON.stringify(route ?? "ROUTE")} }`;
  return `Add ${line} to the destinations of ${showValue(consumer)}, or the former definition of ${showValue(destination)} if it did not lead to ${route === undefined ? "a" : "that"} route.`;
}

function commandsFor({ destination, producer, isWaiting, isQuarantined }: Stranded): readonly string[] {
  const whose = `--destination ${shellWord(destination)} --producer ${shellWord(producer)}`;
  return [
    ...(isWaiting ? [`inbox waiting ${whose}`] : []),
    ...(isQuarantined ? [`inbox quarantine list ${whose}`] : []),
  ];
}
