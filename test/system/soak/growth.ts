import { readdirSync, readFileSync } from "node:fs";

/** What must not grow, measured at one moment. */
export type Sample = Readonly<Record<string, number>>;

/** The memory and the open files of a process. */
export function processSample(pid: number): { readonly memoryMb: number; readonly files: number } {
  const resident = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? "0";
  return { memoryMb: Number(resident) / 1024, files: readdirSync(`/proc/${pid}/fd`).length };
}

export interface Growth {
  readonly first: number;
  readonly last: number;
  /** 1.1: a tenth more in the last quarter than in the first. */
  readonly ratio: number;
}

/** Compares the first quarter of a run with the last one, by medians. The first tenth does not count: caches fill. */
export function growthOf(samples: readonly Sample[]): Readonly<Record<string, Growth>> {
  const warm = samples.slice(Math.floor(samples.length / 10));
  const quarter = Math.max(1, Math.floor(warm.length / 4));
  const names = new Set(warm.flatMap((sample) => Object.keys(sample)));
  const of = (part: readonly Sample[], name: string): number =>
    percentile(
      part.flatMap((sample) => sample[name] ?? []),
      0.5,
    );
  return Object.fromEntries(
    [...names].map((name) => {
      const [first, last] = [of(warm.slice(0, quarter), name), of(warm.slice(-quarter), name)];
      return [name, { first: round(first), last: round(last), ratio: round(first === 0 ? 1 : last / first) }];
    }),
  );
}

/** 0 for an empty list. */
export function percentile(values: readonly number[], part: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? 0;
}

const round = (value: number): number => Math.round(value * 100) / 100;
