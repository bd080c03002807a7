import Table from "cli-table3";
import { median, quantile } from "../setup.ts";
import type { Measured } from "./measure.ts";
import type { Sample } from "./running-side.ts";

type Figure = (sample: Sample) => number;
type Row = readonly [label: string, cell: (samples: readonly Sample[]) => string];

/** Shows a number with so many digits after the point. */
export const show = (value: number, digits = 0): string =>
  Number.isNaN(value)
    ? "n/a"
    : value.toLocaleString("en", { minimumFractionDigits: digits, maximumFractionDigits: digits });

/** Shows the median, and the range of the middle half of the values. */
export function spread(values: readonly number[], digits: number): string {
  if (values.some(Number.isNaN)) return "n/a";
  const [middle, low, high] = [0.5, 0.25, 0.75].map((part) => show(quantile(values, part), digits));
  return `${middle} (${low} to ${high})`;
}

const row = (label: string, figure: Figure, digits = 0): Row => [
  label,
  (samples) => spread(samples.map(figure), digits),
];

const rate: Figure = (sample) => sample.rate;
const latency: Figure = ({ latenciesMs }) => median(latenciesMs);
const cpu: Figure = ({ nodeUs, postgresUs }) => nodeUs + postgresUs;

const latencyRows: readonly Row[] = [
  row("median latency, ms", latency, 2),
  [
    "99th percentile, ms",
    (samples) =>
      show(
        quantile(
          samples.flatMap(({ latenciesMs }) => latenciesMs),
          0.99,
        ),
        2,
      ),
  ],
];

const costRows: readonly Row[] = [
  row("Node.js, µs", ({ nodeUs }) => nodeUs),
  row("PostgreSQL, µs", ({ postgresUs }) => postgresUs),
  row("statements", ({ statements }) => statements, 2),
  row("rollbacks", ({ rollbacks }) => rollbacks, 2),
  row("WAL, bytes", ({ walBytes }) => walBytes),
  row("disk, bytes", ({ diskBytes }) => diskBytes),
  ["peak memory, MB", (samples) => show(samples.at(-1)!.megabytes)],
];

/** Returns a table of each side's figures, and a table that compares each inbox with the sides after it, turn by turn. */
export function report(sides: readonly Measured[]): string {
  const paced = sides[0]!.samples[0]!.latenciesMs.length > 0;
  const style = { head: [], border: [], compact: true };
  const figures = new Table({ head: ["", ...sides.map(({ side }) => side.name)], style });
  for (const [label, cell] of [...(paced ? latencyRows : [row("messages/s", rate)]), ...costRows])
    figures.push([label, ...sides.map(({ samples }) => cell(samples))]);
  const ratios = new Table({ head: ["ratio", paced ? "median latency" : "rate", "CPU time"], style });
  for (const [at, { side, samples }] of sides.entries()) {
    if (!side.program.endsWith("inbox")) continue;
    for (const other of sides.slice(at + 1).filter((one) => one.side.orm === side.orm)) {
      const ratio = (figure: Figure): string =>
        spread(
          samples.map((sample, turn) => figure(sample) / figure(other.samples[turn]!)),
          2,
        );
      ratios.push([`${side.name} / ${other.side.name}`, ratio(paced ? latency : rate), ratio(cpu)]);
    }
  }
  return `${figures.toString()}\n${ratios.toString()}`;
}
