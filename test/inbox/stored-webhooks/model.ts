// Plays a history with the product's rule, its backoff and its answers to senders. Only the database, the clock and the breaker are modelled.
import { limits } from "../../../src/inbox/limits.ts";
import { longestWaits, type mustWait } from "../../../src/inbox/stored-webhooks/order-rule.ts";
import type { Proofs, Round, Step } from "../../../src/inbox/stored-webhooks/round.ts";
import { retryPolicies, type RetryPolicies } from "../../../src/queue/retry.ts";
import { waitAfter, type Cause } from "../../../src/queue/wait-after.ts";
import { columnsOf, type StoredWebhook, type WebhookState } from "../../../src/store/queue/webhook-state.ts";
import { keepRule } from "../../../src/webhooks/keep/keep-rule.ts";
import { lastRun, type History } from "./histories.ts";

export interface Rule {
  readonly Round: typeof Round;
  readonly mustWait: typeof mustWait;
}

/** What someone outside can see. `accepted`: its sender got 202. `idle`: the worker has nothing to do. */
export interface Seen {
  readonly what:
    | "stored"
    | "accepted"
    | "failed"
    | "rolled back"
    | "applied"
    | "idle"
    | "cause ends"
    | "restart"
    | "call ends";
  readonly webhook: number;
  readonly at: number;
}

interface Row {
  state: WebhookState;
  dueAt: number;
  attempts: number;
  deferrals: number;
  isCopy: boolean;
  failures: number;
  failedAt?: number;
}

const policies = new Map([30_000, undefined].map((ms) => [ms, retryPolicies({ maxDelayMs: ms }, limits)]));
const storeAfterMs = 3_000;
const callEveryMs = 60_000;
const askedMs = 20_000;
const probeMs = 1_000;
const positions = [0n, 1n, 2n, 3n, 4n];
const codes = {
  own: "handler-failed",
  outside: "handler-failed",
  broken: "consumer-failing",
  asked: "handler-deferred",
};

export const isAffected = ({ fails }: History, webhook: number): boolean => fails[webhook] === "x";

export class Model {
  readonly #rule: Rule;
  readonly #history: History;
  readonly #retry: RetryPolicies;
  readonly #seen: Seen[] = [];
  readonly #rows: (Row | undefined)[] = [];
  readonly #failedInARow = new Set<number>();
  readonly #haveRun = new Set<number>();
  #proofs: Proofs = new Map();
  #now = 0;
  #arrived = 0;
  #runs = 0;
  #isOver = false;

  constructor(rule: Rule, history: History) {
    this.#rule = rule;
    this.#history = history;
    this.#retry = policies.get(history.maxDelayMs)!;
  }

  play(): readonly Seen[] {
    const { gapMs, host } = this.#history;
    if (gapMs === 0) this.#storeArrivals(0, "untried");
    for (let turns = 0; turns < 200; turns++) {
      const dueAt = this.#rows.reduce((first, row) => Math.min(first, row?.dueAt ?? Infinity), Infinity);
      const workAt = host === "schedule" ? Math.ceil(dueAt / callEveryMs) * callEveryMs : dueAt;
      const at = Math.min(workAt, this.#arrivalAt());
      if (at === Infinity) break;
      if (dueAt > this.#now) this.#see("idle");
      if (host === "schedule" && at > this.#now) {
        this.#proofs = new Map();
        this.#see("call ends");
      }
      this.#now = Math.max(this.#now, at);
      if (this.#arrivalAt() <= this.#now) this.#receive(this.#arrived++);
      else this.#work();
    }
    return this.#seen;
  }

  #see(what: Seen["what"], webhook = -1): void {
    this.#seen.push({ what, webhook, at: this.#now });
  }

  #arrivalAt(): number {
    return this.#arrived < this.#history.types.length ? this.#arrived * this.#history.gapMs : Infinity;
  }

  #store(webhook: number, state: WebhookState, delayMs = 0): void {
    this.#rows[webhook] = {
      state,
      dueAt: this.#now + delayMs,
      attempts: 0,
      deferrals: 0,
      isCopy: false,
      failures: 0,
    };
    this.#see("stored", webhook);
    if (state === "untried" || state === "held") this.#see("accepted", webhook);
  }

  #storeArrivals(upTo: number, state: WebhookState): void {
    while (this.#arrivalAt() <= upTo) this.#store(this.#arrived++, state);
  }

  #line(): StoredWebhook[] {
    const line: StoredWebhook[] = [];
    this.#rows.forEach((row, i) => {
      if (row === undefined) return;
      const dueInMs = Math.max(0, row.dueAt - this.#now);
      line.push({
        position: positions[i]!,
        type: this.#history.types[i]!,
        state: row.state,
        dueInMs,
        isCopy: row.isCopy,
        failures: row.failures,
        failingMs: this.#now - (row.failedAt ?? this.#now),
      });
    });
    return line;
  }

  /** Runs the handler, and returns why it has failed. Requests that wait too long for the key meanwhile are stored. */
  #run(webhook: number, as: "request" | "stored" | "trial"): Cause | undefined {
    const { failsAfterMs, event, afterRuns } = this.#history;
    const isGlitch = this.#history.fails[webhook] === "g" && !this.#haveRun.has(webhook);
    this.#haveRun.add(webhook);
    const cause = isGlitch ? this.#history.glitch : this.#history.cause;
    const fails = isGlitch || (!this.#isOver && isAffected(this.#history, webhook));
    this.#now += fails ? failsAfterMs : 10;
    this.#storeArrivals(this.#now - storeAfterMs, as === "request" ? "held" : "untried");
    this.#see(fails ? "failed" : as === "trial" ? "rolled back" : "applied", webhook);
    if (fails) this.#failedInARow.add(webhook);
    else if (as !== "trial") this.#failedInARow.clear();
    if (++this.#runs === afterRuns && event === "restart") {
      this.#proofs = new Map();
      this.#see("restart");
    }
    if (this.#runs === (event === "cause ends" ? afterRuns : lastRun)) {
      this.#isOver = true;
      this.#see("cause ends");
    }
    if (!fails) return undefined;
    if (cause === "outage") return "outside";
    if (cause === "delay") return "asked";
    return cause !== "bug" && this.#failedInARow.size >= 2 ? "broken" : "own";
  }

  #isRefused(webhook: number): boolean {
    return this.#history.cause === "refusal" && isAffected(this.#history, webhook);
  }

  #receive(webhook: number): void {
    const { types, host } = this.#history;
    if (this.#rule.mustWait(this.#line(), types[webhook]!)) return this.#store(webhook, "untried");
    const cause = this.#run(webhook, "request");
    if (cause === undefined) return;
    const trouble = this.#isRefused(webhook) ? "refused" : cause;
    // A worker may get the key before the failed request is stored.
    if (this.#rows.some((row) => row?.state === "held")) this.#work(webhook);
    const isRepeated = host === "copies";
    const kept = keepRule(
      { keeps: true, isRepeated },
      { trouble, isServed: true, isWorking: host !== "schedule" },
    );
    const ownState = kept.answer === "error" ? "untried-copy" : "failing";
    const state = cause === "asked" ? "unordered" : kept.holdsKey ? "blocking" : ownState;
    this.#store(webhook, state, !isRepeated ? 0 : cause === "asked" ? askedMs : this.#retry.counted.delayMs);
    const isCopy = kept.answer === "error";
    Object.assign(this.#rows[webhook]!, { isCopy, failures: 1, failedAt: this.#now });
    if (!isCopy) this.#see("accepted", webhook);
    for (const row of this.#rows) if (row?.state === "held") row.state = "untried";
  }

  /** Plays a round for the due webhooks after this one. */
  #work(after = -1): void {
    const [line, proofs] = [this.#line(), this.#proofs];
    const due = line
      .filter((one) => one.dueInMs === 0 && one.position > after)
      .map(({ position }) => position);
    const round = new this.#rule.Round({
      line,
      due,
      proofs,
      waits: longestWaits(this.#retry),
      now: () => this.#now,
    });
    for (let step = round.next(); typeof step !== "string" && this.#runs < 200; step = round.next())
      for (const webhook of step.webhooks) {
        round.begin();
        const cause = this.#run(Number(webhook.position), step.isTrial ? "trial" : "stored");
        if (cause !== undefined)
          this.#fail(round, step, webhook, step.isExcused && cause === "own" ? "outside" : cause);
        else if (step.isTrial) round.worked(webhook);
        else {
          this.#rows[Number(webhook.position)] = undefined;
          round.left(webhook, true);
        }
        if (proofs !== this.#proofs) return;
        if (cause !== undefined) break;
      }
    for (const position of round.toWake()) this.#rows[Number(position)]!.dueAt = this.#now;
    const { positions: postponed = [], delayMs = 0 } = round.toPostpone() ?? {};
    for (const position of postponed) this.#rows[Number(position)]!.dueAt = this.#now + delayMs;
  }

  #fail(round: Round, step: Step, webhook: StoredWebhook, cause: Cause): void {
    const row = this.#rows[Number(webhook.position)]!;
    const isScheduled = this.#history.host === "schedule";
    const verdict = round.judge(webhook, step, {
      cause,
      isRefused: this.#isRefused(Number(webhook.position)),
      isScheduled,
      deferrals: row.deferrals,
    });
    if (verdict.isExtra) return round.failed(webhook, verdict, webhook.dueInMs);
    const counts = cause === "own";
    const { code, deferrals, overtakenAs } = columnsOf(verdict.state, {
      code: codes[cause],
      counts,
      deferrals: row.deferrals,
    });
    if (counts) row.attempts++;
    const isOvertaken = !counts && overtakenAs !== undefined;
    // The jitter lets later webhooks come back first.
    const jitter = () => 1 - Number(webhook.position) / 4;
    const wait = waitAfter(
      this.#retry,
      {
        work: "webhook",
        cause,
        askedMs,
        attempts: row.attempts,
        elapsedMs: this.#now,
        deferrals,
        isOvertaken,
        limits: verdict,
      },
      jitter,
    );
    if (wait === "quarantine") throw new Error("No history lasts for three days.");
    const delayMs = code === "consumer-failing" ? probeMs : wait.delayMs;
    row.state = verdict.state;
    row.deferrals = deferrals;
    row.dueAt = this.#now + delayMs;
    row.failures++;
    row.failedAt ??= this.#now;
    round.failed(webhook, verdict, delayMs);
  }
}
