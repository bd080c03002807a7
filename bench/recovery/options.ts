import { parseArgs } from "node:util";
import { countOf } from "../turns/main.ts";
import type { Way } from "./job.ts";
import type { Sizes } from "./rows/row.ts";

const rowNames = ["drain", "timeouts", "peak", "processor-peak", "retries", "tenants", "quick"] as const;
const ways: readonly Way[] = ["kafka", "rabbitmq", "webhooks", "relay", "pg-boss", "accept"];

export interface Options {
  readonly rows: readonly (typeof rowNames)[number][];
  readonly ways: readonly Way[];
  readonly replicas: readonly number[];
  readonly sizes: Sizes;
  /** A commit to measure beside the checkout. */
  readonly against: string | undefined;
  /** The places for cells that run side by side. 0 runs one cell at a time. */
  readonly places: number;
  /** The file for the chart, which replaces the tables. */
  readonly chart: string | undefined;
  /** The names of the checkout and the commit in tables and in the chart. */
  readonly names: readonly string[];
}

const text = { type: "string" } as const;

/**
 * Reads `[--row NAME,NAME] [--way NAME,NAME] [--replicas N,N] [--keys N,N] [--against COMMIT] [--names NAME,NAME]
 * [--parallel] [--scale FACTOR] [--turns N] [--chart FILE] [--quick]`.
 */
export function readOptions(args: string[]): Options {
  const { values } = parseArgs({
    args,
    options: {
      row: text,
      way: text,
      replicas: text,
      keys: text,
      against: text,
      names: text,
      scale: text,
      turns: text,
      chart: text,
      parallel: { type: "boolean" },
      quick: { type: "boolean" },
    },
  });
  const usual = values.quick
    ? { replicas: "1", keys: "24", turns: "1", scale: "0.1" }
    : { replicas: "1,2", keys: "24,200,1000", turns: "5", scale: "1" };
  const given = { ...usual, ...values };
  const scale = Number(given.scale);
  if (!(scale > 0)) throw new Error(`--scale must be a number above 0, not "${given.scale}".`);
  return {
    rows: chosen("row", rowNames, given.row),
    ways: chosen("way", ways, given.way),
    replicas: given.replicas.split(",").map((count) => countOf("--replicas", count)),
    sizes: {
      scale,
      keys: given.keys.split(",").map((count) => countOf("--keys", count)),
      turns: countOf("--turns", given.turns),
    },
    against: given.against,
    places: given.parallel || given.quick ? 4 : 0,
    chart: given.chart,
    names: given.names?.split(",") ?? [],
  };
}

function chosen<Name extends string>(what: string, all: readonly Name[], list: string | undefined): Name[] {
  const names = list?.split(",") ?? all;
  const unknown = names.find((name) => !all.includes(name as Name));
  if (unknown !== undefined)
    throw new Error(`There is no ${what} "${unknown}". Choose from ${all.join(", ")}.`);
  return names as Name[];
}
