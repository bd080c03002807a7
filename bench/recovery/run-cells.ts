import Table from "cli-table3";
import { progress } from "../progress.ts";
import type { Line } from "./rows/row.ts";

/** One measurement, which gives some lines of a table. */
export interface Cell {
  readonly name: string;
  /** How many of the places it takes while it runs. */
  readonly weight: number;
  measure(): Promise<Line[]>;
}

/** Runs as many cells at a time as fit into the places, and prints their table. A cell that fails sets the exit code. */
export async function runCells(title: string, cells: readonly Cell[], places: number): Promise<void> {
  if (cells.length === 0) return;
  const began = performance.now();
  const running = new Map<Cell, Promise<Line[]>>();
  const results: Promise<Line[]>[] = [];
  const taken = (): number => [...running.keys()].reduce((all, { weight }) => all + weight, 0);
  for (const cell of cells) {
    while (running.size > 0 && taken() + cell.weight > places) await Promise.race(running.values());
    progress(cell.name);
    const result = linesOf(cell).finally(() => running.delete(cell));
    running.set(cell, result);
    results.push(result);
  }
  const lines = (await Promise.all(results)).flat();
  progress("");
  const table = new Table({
    head: Object.keys(lines[0] ?? {}),
    style: { head: [], border: [], compact: true },
  });
  table.push(...lines.map((line) => Object.values(line)));
  const seconds = Math.round((performance.now() - began) / 1_000);
  process.stdout.write(`\n${title} (${seconds} s)\n${table.toString()}\n`);
}

async function linesOf(cell: Cell): Promise<Line[]> {
  try {
    return await cell.measure();
  } catch (error) {
    process.stderr.write(`\nFailed: ${cell.name}. ${String(error)}\n`);
    process.exitCode = 1;
    return [];
  }
}
