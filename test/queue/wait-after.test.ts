import assert from "node:assert/strict";
import test from "node:test";
import { limits } from "../../src/inbox/limits.ts";
import { retryPolicies, type RetryOptions } from "../../src/queue/retry.ts";
import { waitAfter, type Cause, type FailedWith, type FailedWork } from "../../src/queue/wait-after.ts";

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000];
const longest = () => 1;
const patient = (delayMs: number) => ({ delayMs, code: "webhook-failing" });

type Row = [FailedWork, Cause, Partial<FailedWith>, number | object | "quarantine", RetryOptions?];

const rows: Row[] = [
  ["call", "own", { attempts: 3 }, 4 * second],
  ["call", "own", { attempts: 5 }, "quarantine"],
  ["call", "own", { elapsedMs: minute }, "quarantine", { maxElapsedMs: minute }],
  ["call", "asked", { askedMs: 7 }, 7],
  ["call", "broken", {}, second],
  ["call", "outside", { deferrals: 9_000 }, second],
  ["call", "outside", { loneRateLimits: 3 }, 4 * second],

  ["in lane", "own", { attempts: 4 }, 8 * second],
  ["in lane", "own", { attempts: 5 }, "quarantine"],
  ["in lane", "asked", { askedMs: 7 }, 7],
  ["in lane", "broken", { deferrals: 2 }, 2 * second],
  ["in lane", "outside", { deferrals: 2_880 }, "quarantine"],

  ["message", "own", {}, second],
  ["message", "own", { attempts: 5 }, "quarantine"],
  ["message", "own", { attempts: 20 }, 5 * minute, { maxAttempts: 50 }],
  ["message", "asked", { attempts: 99, askedMs: day }, day],
  ["message", "broken", { attempts: 99 }, 4 * minute],
  ["message", "outside", { deferrals: 2_879 }, minute],
  ["message", "outside", { deferrals: 2_880 }, "quarantine"],

  ["webhook", "outside", { limits: { leastMs: 200 * second, mostMs: Infinity } }, 200 * second],
  ["webhook", "outside", { limits: { leastMs: 200 * second, mostMs: minute } }, minute],
  ["webhook", "outside", { limits: { leastMs: 0, mostMs: second }, deferrals: 8_640 }, second],

  ["webhook", "own", {}, second],
  ["webhook", "own", { attempts: 5 }, patient(16 * second)],
  ["webhook", "own", { attempts: 6, elapsedMs: 10 * hour }, patient(30 * minute)],
  ["webhook", "own", { attempts: 6, elapsedMs: 2 * day }, patient(hour)],
  ["webhook", "own", { attempts: 6, elapsedMs: 3 * day }, "quarantine"],
  ["webhook", "own", { attempts: 5, isRetried: true }, "quarantine"],
  ["webhook", "own", { attempts: 3 }, "quarantine", { maxAttempts: 3 }],
  ["webhook", "own", { elapsedMs: minute }, "quarantine", { maxElapsedMs: minute }],
  ["webhook", "asked", { askedMs: 7 }, 7],
  ["webhook", "broken", {}, 4 * minute],
  ["webhook", "outside", { deferrals: 2_880 }, minute],
  ["webhook", "outside", { deferrals: 8_640 }, "quarantine"],

  ["webhook", "broken", { isOvertaken: true, deferrals: 2 }, 2 * second],
  ["webhook", "outside", { isOvertaken: true, deferrals: 8_640 }, "quarantine"],
];

for (const [work, cause, counts, expected, options = {}] of rows)
  test(`${work}, ${cause}, ${JSON.stringify({ ...counts, ...options })} gives ${JSON.stringify(expected)}`, () => {
    const failed = { work, cause, attempts: 1, elapsedMs: 0, ...counts };
    assert.deepEqual(
      waitAfter(retryPolicies(options, limits), failed, longest),
      typeof expected === "number" ? { delayMs: expected } : expected,
    );
  });
