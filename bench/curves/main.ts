import { byTurns } from "../by-turns.ts";
import type { Measured, RunOptions } from "../contenders/contender.ts";
import { benchServer } from "../setup.ts";
import type { LineChart } from "./chart.ts";
import { curves, type Curve } from "./curves.ts";
import { keepFigures } from "./draw.ts";

export interface CurvesOptions {
  /** Two points of each curve, measured for a moment. */
  readonly quick: boolean;
  /** Whether to keep the figures beside the pictures of the docs. */
  readonly save: boolean;
  /** Names of curves. Default: all. */
  readonly only: readonly string[] | undefined;
}

/** Measures the curves, and prints their figures. */
export async function benchCurves({ quick, save, only }: CurvesOptions): Promise<void> {
  const server = await benchServer();
  try {
    for (const curve of curves.filter(({ name }) => only?.includes(name) ?? true)) {
      // Kept after each value, so that a run may be ended early.
      for await (const chart of measure(curve, server.url, quick)) {
        process.stdout.write(`${JSON.stringify(chart)}\n`);
        if (save) keepFigures(curve.name, chart);
      }
    }
  } finally {
    await server.stop();
  }
}

/** Yields the curve up to each value. */
async function* measure(curve: Curve, url: string, quick: boolean): AsyncGenerator<LineChart> {
  const { title, x, y = "rate", logarithmic = false } = curve;
  const values = quick ? curve.values.slice(0, 2) : curve.values;
  const points = new Map<string, [number, number][]>(curve.lines.map(({ name }) => [name, []]));
  const condition = await curve.prepare?.(url);
  try {
    for (const value of values) {
      const options: RunOptions = {
        ...{ url, accounts: 1_000, ms: quick ? 300 : (curve.ms ?? 1_000), seed: 1 },
        ...curve.options?.(value),
        ...(await condition?.at(value)),
      };
      const contenders = curve.lines.map((line) => condition?.contender?.(line, value) ?? line);
      const rates = await byTurns(contenders, 1, options);
      for (const [name, measured] of Object.entries(rates)) {
        // Behind this point messages pile up, and the time grows as long as one measures.
        if (options.perSecond !== undefined && measured.rate < options.perSecond * 0.95) continue;
        points.get(name)!.push([value, Number(measured[y].toPrecision(3))]);
      }
      yield {
        title,
        x: { title: x, logarithmic },
        y:
          y === "rate"
            ? { title: "messages/s", logarithmic: false }
            : { title: "ms, 99%", logarithmic: true },
        lines: [...points]
          .filter(([, line]) => line.length > 0)
          .map(([name, line]) => ({ name, points: line })),
      };
    }
  } finally {
    await condition?.close();
  }
}

/** Runs one contender in this process, for a curve that has several. */
export async function runOne(job: string): Promise<void> {
  const { name, options } = JSON.parse(job) as { name: string; options: RunOptions };
  const contender = curves.flatMap(({ lines }) => lines).find((line) => line.name === name)!;
  const measured: Measured = await contender.run(options);
  process.stdout.write(JSON.stringify(measured));
}
