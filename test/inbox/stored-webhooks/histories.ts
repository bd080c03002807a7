/** What happens to the webhooks of one key. */
export interface History {
  /** One letter for each webhook, in the order of arrival. */
  readonly types: string;
  /** Which webhooks fail: all, those of a type, or the one with this index. */
  readonly fails: "all" | "A" | "B" | number;
  /** `bug`: each failure uses an attempt. `broken release`: only until two webhooks in a row have failed. */
  readonly cause: "outage" | "bug" | "broken release";
  readonly failsAfterMs: number;
  /** `copies`: a service whose sender is told of failures, and never repeats. */
  readonly host: "service" | "copies" | "schedule";
  /** The time between two arrivals. 0: a pause has stored them all. */
  readonly gapMs: number;
  /** What happens after `afterRuns` runs of the handler. Unless that ends the cause, it ends after `lastRun` runs. */
  readonly event: "cause ends" | "restart";
  readonly afterRuns: number;
  /** The option `retry.maxDelayMs`. Its default is above the longest wait in an outage, so the two limits differ only then. */
  readonly maxDelayMs: number | undefined;
}

export const lastRun = 16;

/** All histories with these numbers of webhooks. */
export function* histories(lengths: readonly number[]): Generator<History> {
  for (const length of lengths)
    for (let bits = 0; bits < 2 ** (length - 1); bits++) {
      const types = bits.toString(2).padStart(length, "0").replaceAll("0", "A").replaceAll("1", "B");
      const ofTypes = types.includes("B") ? (["A", "B"] as const) : [];
      for (const fails of ["all" as const, ...ofTypes, ...Array(length).keys()])
        yield* circumstances(types, fails);
    }
}

function* circumstances(types: string, fails: History["fails"]): Generator<History> {
  for (const cause of ["outage", "bug", "broken release"] as const)
    for (const failsAfterMs of [10, 10_000])
      for (const host of ["service", "copies", "schedule"] as const)
        for (const gapMs of [0, 1_000, 15_000])
          for (const event of ["cause ends", "restart"] as const)
            for (let afterRuns = 1; afterRuns <= lastRun; afterRuns++)
              // Only a service promises a time, and only a slow failure makes a webhook rest.
              for (const maxDelayMs of host === "service" && failsAfterMs > 10
                ? [30_000, undefined]
                : [30_000])
                yield { types, fails, cause, failsAfterMs, host, gapMs, event, afterRuns, maxDelayMs };
}
