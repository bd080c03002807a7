import { oneId } from "./commands.ts";
import { markdownTable, show } from "./markdown.ts";
import { plainLoops } from "./plain-loops.ts";
import type { Cost } from "./side.ts";

/** What an interface costs on both databases. */
export interface Measured {
  readonly name: string;
  readonly small: Cost;
  readonly large: Cost;
}

const timeOf = ({ nodeMs, postgresMs }: Cost): number => nodeMs + postgresMs;
const timeRatio = ({ small, large }: Measured): number => timeOf(large) / timeOf(small);
const blockRatio = ({ small, large }: Measured): number =>
  Math.max(large.blocks, 1) / Math.max(small.blocks, 1);

/** Shows Node's CPU time, PostgreSQL's time and the blocks. */
export const showCost = ({ nodeMs, postgresMs, blocks }: Cost): string =>
  [nodeMs, postgresMs, blocks].map(show).join(" / ");

/** Returns the table of all interfaces, worst first, and the table of the ratios that have a goal. */
export function report(all: readonly Measured[]): string {
  const worstFirst = all.toSorted((a, b) => timeRatio(b) - timeRatio(a));
  const rows = worstFirst
    .filter(({ name }) => !name.startsWith("a plain loop"))
    .map((one) => [
      one.name.startsWith("a ") ? one.name : one.name.replace(/^[^,]+/, "`$&`"),
      showCost(one.small),
      showCost(one.large),
      show(timeRatio(one)),
      show(blockRatio(one)),
      show(one.large.wallMs),
    ]);
  return [
    markdownTable(
      ["interface", "small", "large", "time, large / small", "blocks, large / small", "large: elapsed, ms"],
      rows,
    ),
    markdownTable(
      ["ratio", "measured", "goal"],
      [...blockGoals(all), ...pageGoals(worstFirst), ...searchGoals(all)],
    ),
  ].join("\n\n");
}

const blockGoals = (all: readonly Measured[]): string[][] =>
  all
    .filter(({ name }) => name === "consumer.start" || name.endsWith(oneId))
    .map((one) => [`blocks of \`${one.name}\`, large / small`, blockRatio(one).toFixed(2), "3"]);

const pageGoals = (worstFirst: readonly Measured[]): string[][] =>
  worstFirst
    .filter(({ name }) => name.startsWith("GET ") && !/[?&](?:text|q)=/.test(name))
    .filter((one, at) => at === 0 || timeRatio(one) > 20)
    .map((one) => [`time of \`${one.name}\`, large / small`, show(timeRatio(one)), "20"]);

/** A command's start is not part of its search, so the small database's figure is subtracted on both sides. */
const searchGoals = (all: readonly Measured[]): string[][] =>
  Object.entries(plainLoops).flatMap(([command, { name }]) => {
    const [search, loop] = [command, name].map((start) => all.find((one) => one.name.startsWith(start)));
    if (search === undefined || loop === undefined) return [];
    const ratio = (figure: (cost: Cost) => number): string =>
      ((figure(search.large) - figure(search.small)) / (figure(loop.large) - figure(loop.small))).toFixed(2);
    return [
      [
        `time of \`${command}\` / ${name}`,
        `${ratio(timeOf)} (Node.js alone: ${ratio(({ nodeMs }) => nodeMs)})`,
        "1.5",
      ],
    ];
  });
