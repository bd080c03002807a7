import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { codeOf } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import type { Log } from "../observe/log.ts";
import {
  readKnownProblems,
  writeKnownProblems,
  type KnownProblem,
  type KnownProblems,
} from "../store/doctor/known-problems.ts";
import { quarantineProblems, type QuarantineProblem } from "../store/doctor/quarantine-problems.ts";
import { pastHandlers, SpareConnection } from "../store/past-handlers.ts";
import { giveTask, takeTask } from "../store/retention/task-lease.ts";
import type { Store } from "../store/store.ts";
import { within } from "../util/within.ts";
import { doctor, findingOf, type Finding } from "./doctor.ts";
import { stuckChecks } from "./stuck-checks.ts";
import { settleAdvice } from "./work-checks.ts";

/**
 * Called once for each new problem: an error that put messages into quarantine, a conflict, or anything else that
 * `inbox doctor` finds. If it throws, it is called again a minute later.
 */
export type OnProblem = (finding: Finding) => unknown;

export interface AlarmParts {
  readonly store: Store;
  readonly onProblem: OnProblem;
  readonly log: Log;
}

/** Only tests need another pace. */
export interface AlarmPace {
  /** How often one of all processes looks. */
  readonly everyMs: number;
  /** How long a problem that may pass by itself is left alone. */
  readonly patienceMs: number;
}

const usualPace: AlarmPace = { everyMs: 60_000, patienceMs: 300_000 };

/** A deployment or a short outage causes these. */
const mayPass: ReadonlySet<string> = new Set([
  "payload-key-missing",
  "consumer-failing",
  "requests-turned-away",
  ...Object.keys(stuckChecks),
]);
/** A problem that comes back earlier is the same one. */
const forgetMs = 600_000;
const mostAtOnce = 10;
const answerMs = 10_000;
const lastLookMs = 5_000;
/** Longer than all answers may take. */
const leaseMs = 60_000;
// Told by the run, the relay or the caller already.
const outages = new Set(["store-unavailable", "connection-lost"]);

/**
 * Looks for problems once a minute, and tells someone about new ones. All processes remember together what was told, so each problem is
 * told once. If a process dies while it tells, another one tells again.
 */
export class Alarm {
  readonly #parts: AlarmParts;
  readonly #pace: AlarmPace;
  readonly #workerId = randomUUID();
  #timer: NodeJS.Timeout | undefined;
  #once: NodeJS.Timeout | undefined;
  #looking: Promise<boolean> = Promise.resolve(true);

  constructor(parts: AlarmParts, pace: AlarmPace = usualPace) {
    this.#parts = parts;
    this.#pace = pace;
  }

  /** Looks regularly until `stop` is called. */
  start(): void {
    this.#timer ??= setInterval(() => void this.look(), this.#pace.everyMs).unref();
  }

  /** Looks a last time, so that the problems of a short run are told. Takes five seconds at most. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    this.#timer = undefined;
    const stopping = new AbortController();
    await within(this.#lookAtLast(stopping.signal), lastLookMs);
    stopping.abort();
  }

  /** Another process that is looking now may have begun before the last problem came. */
  async #lookAtLast(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && !(await this.look(0))) await sleep(200);
  }

  /** For processes that only call functions now and then: looks a minute after a call. */
  called(): void {
    this.#once ??= setTimeout(() => {
      this.#once = undefined;
      void this.look();
    }, this.#pace.everyMs).unref();
  }

  /**
   * Does nothing if a process has looked within `notWithinMs`. Resolves with false if another one is looking now, or has just done so.
   * Never rejects. `findings`: what the doctor has just found, if it was asked already.
   */
  look(notWithinMs: number = this.#pace.everyMs / 2, findings?: readonly Finding[]): Promise<boolean> {
    const { log } = this.#parts;
    return (this.#looking = this.#looking
      .then(() => this.#look(notWithinMs, findings))
      .catch((error: unknown) => {
        if (!outages.has(codeOf(error))) log.failed("alarm", "Problems could not be looked for", error);
        return true;
      }));
  }

  async #look(notWithinMs: number, findings: readonly Finding[] | undefined): Promise<boolean> {
    // Handlers that wait for a lock may hold the whole pool, and that is when an alert is needed.
    const store = pastHandlers(this.#parts.store, new SpareConnection());
    const lease = await takeTask(store, "alerts", this.#workerId, { leaseMs, notWithinMs });
    if (lease === undefined) return false;
    try {
      const { problems, now } = await readKnownProblems(store);
      const found = (await problemsIn(store, findings ?? (await doctor(store)))).map((finding) => ({
        finding,
        names: namesOf(finding),
      }));
      const present = found.flatMap(({ names }) => names);
      const known = remember(problems, now, present);
      const isNew = ({ finding, names }: Found): boolean => {
        const patienceMs = mayPass.has(finding.code) ? this.#pace.patienceMs : 0;
        return names.some((name) => !known[name]!.told && now - known[name]!.since >= patienceMs);
      };
      const told = await this.#tellAll(found.filter(isNew));
      for (const name of told) known[name] = { ...known[name]!, told: true };
      await writeKnownProblems(store, lease, known);
      return true;
    } finally {
      await giveTask(store, lease, { finished: true });
    }
  }

  /** Resolves with the names of what was told. Of many problems at once, the last call only says how many more there are. */
  async #tellAll(found: readonly Found[]): Promise<readonly string[]> {
    const rest = found.slice(mostAtOnce).flatMap(({ names }) => names);
    const calls = found.slice(0, mostAtOnce).map(async ({ finding, names }, i) => {
      const isLast = i === mostAtOnce - 1 && rest.length > 0;
      const more = isLast ? ` And there are ${found.length - mostAtOnce} more new problems.` : "";
      if (!(await this.#tell({ ...finding, problem: finding.problem + more }))) return [];
      return isLast ? [...names, ...rest] : names;
    });
    return (await Promise.all(calls)).flat();
  }

  async #tell(finding: Finding): Promise<boolean> {
    try {
      if (await within(Promise.resolve(this.#parts.onProblem(finding)), answerMs)) return true;
      throw new Error("onProblem did not end within ten seconds");
    } catch (error) {
      this.#parts.log.failed("alert", "An alert was not delivered, and will be tried again", error);
      return false;
    }
  }
}

interface Found {
  readonly finding: Finding;
  readonly names: readonly string[];
}

/** What the doctor has found. Each kind of error in quarantine is a problem of its own, unless there are many. */
async function problemsIn(store: Store, findings: readonly Finding[]): Promise<readonly Finding[]> {
  if (!findings.some(({ code }) => code === "quarantine-open")) return findings;
  const problems = await quarantineProblems(store);
  return [
    // Keys are blocked by the same messages.
    ...findings.filter(({ code }) => code !== "quarantine-open" && code !== "keys-blocked"),
    ...problems.map((problem) => ofProblem(store, problem)),
  ];
}

/** Without the error's text, which may quote a payload. */
function ofProblem(
  store: Store,
  { consumer, destination, code, group, count, sample }: QuarantineProblem,
): Finding {
  const what =
    consumer === undefined ? `effects for ${showValue(destination)}` : `messages of ${showValue(consumer)}`;
  return findingOf(store, "quarantine-open", {
    problem: `There are new ${what} in quarantine: ${code} (${count} so far).`,
    why: "They could not be processed, and are not tried again by themselves. Later ones with the same key may wait behind them.",
    fix: `${consumer === undefined ? settleAdvice : ""}See the error of the first one, and how many there are. Then retry, repair or discard them:`,
    commands: [`inbox quarantine show ${sample}`, "inbox quarantine list --groups"],
    about: [`${what} ${group ?? code}`],
  });
}

const namesOf = ({ code, about }: Finding): readonly string[] =>
  about.length === 0 ? [code] : about.map((name) => `${code} ${name}`);

/**
 * The problems that there are now, and those that were told and may come back. One that passed before it was told is new when it comes back,
 * so that two short outages are not a long one. If the last look is long ago, what lasts is told again.
 */
function remember(
  problems: KnownProblems,
  now: number,
  names: readonly string[],
): Record<string, KnownProblem> {
  const told = Object.entries(problems).filter(([, one]) => one.told && now - one.seenAt < forgetMs);
  const known = Object.fromEntries(told);
  for (const name of names)
    known[name] = {
      since: problems[name]?.since ?? stuckSince(problems, name) ?? now,
      told: name in known,
      seenAt: now,
    };
  return known;
}

/** Since when the same queue has been stuck under another code. A new cause does not restart the wait for the alert. */
function stuckSince(problems: KnownProblems, name: string): number | undefined {
  const codes = Object.keys(stuckChecks);
  const own = codes.find((code) => name.startsWith(`${code} `));
  if (own === undefined) return undefined;
  const earlier = codes.map((code) => problems[code + name.slice(own.length)]);
  return earlier.find((one) => one?.told === false)?.since;
}
