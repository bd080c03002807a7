import type { Identity } from "../message/message.ts";

/** A message that was tried. Its retries count as one message. */
interface Tried {
  /** Set while the message may be tried again. */
  identity: string | undefined;
  /** 0 if it was applied. */
  failures: number;
  at: number;
  readonly arrival?: Arrival;
}

/** `retry`: it had failed before this process first tried it. `stored`: any process could have taken it from the waiting queue. */
export type Arrival = "new" | "stored" | "retry";

const maxMessages = 100;
const maxAgeMs = 600_000;
const hinderedMs = 10_000;
// An outage is probed each second. If another process has applied the messages, the breaker of this one stays open without failures.
const outageMs = 10_000;
// One message that fails once says nothing about the consumer.
const minFailures = 3;
// A process that still fails on stored messages takes the next ones within this time.
const storedMs = 5_000;
// The database has the time of this process's own last success too, but a little later.
const ownSuccessMs = 1_000;

/**
 * Knows whether nearly every recent message fails. A consumer is failing if at most one in ten of its last 100 messages, within
 * ten minutes, was applied. Duplicates and waiting messages do not count, because they say nothing about the handler.
 *
 * A standby gets only the retries of bad messages. So if other processes apply messages, three new messages must have failed here.
 * Stored ones count as new only while the failures go on.
 */
export class RecentOutcomes {
  readonly #now: () => number;
  readonly #countsFrom: () => number;
  #recent: Tried[] = [];
  #lastError: Error | undefined;
  #failedAt = -Infinity;
  #begun = false;
  #hinderedAt = -Infinity;
  #elsewhereAt = -Infinity;
  /** When this process started, or a new message last failed in it. An earlier success may be that of the previous release. */
  #suspectSince: number;

  /** `countsFrom`: the time before which no outcome counts, such as the end of a database outage. */
  constructor(now = (): number => performance.now(), countsFrom = (): number => -Infinity) {
    this.#countsFrom = countsFrom;
    this.#now = now;
    this.#suspectSince = now();
  }

  /** Returns true if the consumer was failing and no longer is. */
  applied(message: Identity | undefined): boolean {
    this.#add(message, 0);
    return this.#ends();
  }

  /** Takes the age of the last success in any process. Returns true if the consumer was failing and no longer is. */
  lastApplied(agoMs: number): boolean {
    const at = this.#now() - agoMs;
    const isOwn = this.#recent.some((one) => one.failures === 0 && at < one.at + ownSuccessMs);
    if (!isOwn) this.#elsewhereAt = at;
    return this.#ends();
  }

  /** Whether the consumer is failing unless other processes apply messages. Call `lastApplied` then. */
  dependsOnOthers(): boolean {
    return this.#failsHere(0.1) && !this.#failsOnNew();
  }

  #ends(): boolean {
    // The limit to end is higher than the one to begin, so the state does not change with every message.
    if (!this.#begun || this.#isFailing(0.2)) return false;
    this.#begun = false;
    return true;
  }

  /**
   * Called when a message failed or went to quarantine. `undefined`: it has no id, or the id belongs to another message.
   * Returns true if the consumer begins to fail.
   */
  failed(message: Identity | undefined, error: Error, arrival: Arrival = "new"): boolean {
    this.#lastError = error;
    this.#failedAt = this.#now();
    this.#add(message, 1, arrival);
    if (this.#begun || !this.#isFailing(0.1)) return false;
    this.#begun = true;
    return true;
  }

  /** The last error, while the consumer is failing. With an open breaker it is, whatever was applied before. */
  failing(isBreakerOpen = false): Error | undefined {
    const isOutage = isBreakerOpen && this.#now() - this.#failedAt < outageMs;
    return this.#isFailing(0.1) || isOutage ? this.#lastError : undefined;
  }

  /** How many failed attempts `failing` takes into account. */
  failures(): number {
    return this.#recent.reduce((sum, one) => sum + one.failures, 0);
  }

  /** Called when a message met the locks of others again and again, and is tried again a little later. */
  hindered(): void {
    this.#hinderedAt = this.#now();
  }

  /** Whether that was a moment ago. The message still waits, though it may not be in hand. */
  isHindered(): boolean {
    return this.#now() - this.#hinderedAt < hinderedMs;
  }

  #add(message: Identity | undefined, failures: 0 | 1, arrival: Arrival = "new"): void {
    // Usually nothing has failed lately, and no id is needed.
    if (this.#lastError === undefined) {
      this.#recent.push({ identity: undefined, failures, at: this.#now() });
      // Trimming for each message would be slow.
      if (this.#recent.length >= 4 * maxMessages) this.#trim();
      return;
    }
    this.#trim();
    const identity = message && JSON.stringify([message.tenant, message.producer, message.id]);
    const known = identity === undefined ? undefined : this.#recent.find((one) => one.identity === identity);
    if (known === undefined) {
      if (failures > 0 && arrival !== "retry") this.#suspectSince = this.#now();
      this.#recent.push({
        identity: failures === 0 ? undefined : identity,
        failures,
        at: this.#now(),
        arrival,
      });
      if (this.#recent.length > maxMessages && this.#recent.shift()!.failures > 0) this.#forgetError();
      return;
    }
    known.at = this.#now();
    known.failures = failures === 0 ? 0 : known.failures + 1;
    if (failures === 0) known.identity = undefined;
  }

  #trim(): void {
    if (this.#recent.length > maxMessages) this.#recent = this.#recent.slice(-maxMessages);
  }

  #forgetError(): void {
    if (this.#recent.every((one) => one.failures === 0)) this.#lastError = undefined;
  }

  #isFailing(atMost: number): boolean {
    const worksElsewhere = this.#elsewhereAt > Math.max(this.#suspectSince, this.#now() - maxAgeMs);
    return this.#failsHere(atMost) && (!worksElsewhere || this.#failsOnNew());
  }

  #failsOnNew(): boolean {
    const goesOn = this.#now() - this.#suspectSince < storedMs;
    const isNew = ({ arrival }: Tried): boolean => arrival === "new" || (goesOn && arrival === "stored");
    return this.#recent.filter((one) => one.failures > 0 && isNew(one)).length >= minFailures;
  }

  /** Whether messages fail in this process, and at most this part of them was applied. */
  #failsHere(atMost: number): boolean {
    const oldest = Math.max(this.#now() - maxAgeMs, this.#countsFrom());
    this.#recent = this.#recent.filter(({ at }) => at > oldest);
    const failures = this.failures();
    this.#forgetError();
    const applied = this.#recent.filter((one) => one.failures === 0).length;
    return failures >= minFailures && applied <= this.#recent.length * atMost;
  }
}
