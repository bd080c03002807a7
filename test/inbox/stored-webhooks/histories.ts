/** What happens to the webhooks of one key. */
export interface History {
  /** One letter for each webhook, in the order of arrival. */
  readonly types: string;
  /** One sign for each webhook. `x`: it fails while the cause lasts. `g`: a glitch fails its first run. `-`: it works. */
  readonly fails: string;
  /**
   * `bug`: each failure uses an attempt. `broken release`: only until two webhooks in a row have failed. `refusal`: the same, with a status
   * from 300 to 499. `delay`: the handler returns `retryIn`.
   */
  readonly cause: (typeof causes)[number];
  /** What a glitch looks like. */
  readonly glitch: "outage" | "bug";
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

const causes = ["outage", "bug", "broken release", "refusal", "delay"] as const;

/** Which webhooks fail, and why. */
export type Fault = Pick<History, "types" | "fails" | "cause" | "glitch">;

const words = (signs: string, length: number): string[] =>
  length === 0 ? [""] : words(signs, length - 1).flatMap((word) => [...signs].map((sign) => word + sign));

/** Whether one error hits one webhook, one type or all. */
export function isSimple({ types, fails, cause }: Fault): boolean {
  if (fails.includes("g") || cause === "refusal" || cause === "delay") return false;
  const type = types[fails.indexOf("x")];
  return /^(x+|-*x-*)$/.test(fails) || [...types].every((one, i) => (one === type) === (fails[i] === "x"));
}

function* faults(length: number): Generator<Fault> {
  for (const rest of words("AB", length - 1))
    for (const fails of words("x-g", length).filter((word) => word.includes("x")))
      for (const cause of causes)
        for (const glitch of fails.includes("g") ? (["outage", "bug"] as const) : (["bug"] as const))
          yield { types: `A${rest}`, fails, cause, glitch };
}

/** The histories with these numbers of webhooks: all of a simple fault, and one in `oneIn` of each other fault. Choose a prime above 7. */
export function* histories(lengths: readonly number[], oneIn = 1): Generator<History> {
  const all = [...circumstances()];
  let first = 0;
  for (const length of lengths)
    for (const fault of faults(length)) {
      const step = isSimple(fault) ? 1 : oneIn;
      for (let i = first++ % step; i < all.length; i += step) yield Object.assign({}, fault, all[i]!);
    }
}

function* circumstances(): Generator<Omit<History, keyof Fault>> {
  for (const failsAfterMs of [10, 10_000])
    for (const host of ["service", "copies", "schedule"] as const)
      for (const gapMs of [0, 1_000, 15_000])
        for (const event of ["cause ends", "restart"] as const)
          for (let afterRuns = 1; afterRuns <= lastRun; afterRuns++)
            // Only a service promises a time, and only a slow failure makes a webhook rest.
            for (const maxDelayMs of host === "service" && failsAfterMs > 10 ? [30_000, undefined] : [30_000])
              yield { failsAfterMs, host, gapMs, event, afterRuns, maxDelayMs };
}
