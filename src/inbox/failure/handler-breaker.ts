import { causes, codeOf } from "../../errors.ts";

/** So many different messages must fail in a row: usually, if none was applied before, and if SQL does not fit the tables. */
const inARow = { usual: 10, fromStart: 5, schema: 3 };
const windowSize = 20;
/** How many messages of the window must have failed to open the breaker, and to keep it open. */
const mostly = { opens: 18, staysOpen: 16 };
const mostRemembered = 10_000;
const provenMs = 10_000;

/** A failure that would use up an attempt. */
export interface SeenFailure {
  readonly digest: string;
  readonly error: unknown;
  /** Whether its last attempt failed while nearly everything did, in any process. */
  readonly wasSpared: boolean;
}

/**
 * Tells a broken handler from bad messages. It opens when nearly all different messages fail, and closes when messages are
 * applied again. A message that fails again is no new evidence, so a few bad ones never open it.
 */
export class HandlerBreaker {
  readonly #longestMs: number;
  readonly #now: () => number;
  readonly #failed = new Set<string>();
  /** Whether each of the last messages failed. Empty while none has. */
  #window: boolean[] = [];
  /** Messages whose SQL did not fit the tables. A bad migration may break only one type of them. */
  readonly #misfits = new Set<string>();
  #misfitTimes = { first: 0, last: -Infinity };
  #inARow = 0;
  #appliedAt = -Infinity;
  #openedAt: number | undefined;

  /** `longestMs`: after so long, failures count although nothing is applied. */
  constructor(longestMs: number, now = (): number => performance.now()) {
    this.#longestMs = longestMs;
    this.#now = now;
  }

  /** Whether failures use up no attempts. */
  get isOpen(): boolean {
    return this.#openedAt !== undefined && this.#now() - this.#openedAt < this.#longestMs;
  }

  /** Whether all messages that wait for the handler should be tried now: it works, or has had its time. */
  get takesAll(): boolean {
    return (
      !this.isOpen &&
      !this.#hasManyMisfits &&
      (this.#openedAt !== undefined || this.#now() - this.#appliedAt < provenMs)
    );
  }

  get #hasManyMisfits(): boolean {
    const { first, last } = this.#misfitTimes;
    return (
      this.#misfits.size >= inARow.usual && this.#now() - last < provenMs && last - first < this.#longestMs
    );
  }

  applied(digest: string): void {
    this.#appliedAt = this.#now();
    this.#inARow = 0;
    if (this.#failed.size > 0) this.#failed.delete(digest);
    if (this.#misfits.size > 0 && this.#misfits.has(digest)) this.#misfits.clear();
    if (this.#window.length === 0) return;
    const failures = this.#note(false);
    if (failures < mostly.staysOpen) this.#openedAt = undefined;
    if (failures === 0) this.#window = [];
  }

  /** Returns true if this failure must not use up an attempt. */
  failed(failure: SeenFailure): boolean {
    if (!this.#failed.has(failure.digest)) this.#failedFirst(failure);
    if (!isMisfit(failure.error)) return this.isOpen;
    const now = this.#now();
    if (now - this.#misfitTimes.last >= provenMs) this.#misfits.clear();
    this.#misfitTimes = { first: this.#misfits.size === 0 ? now : this.#misfitTimes.first, last: now };
    if (this.#misfits.size < mostRemembered) this.#misfits.add(failure.digest);
    return this.isOpen || this.#hasManyMisfits;
  }

  #failedFirst({ digest, error, wasSpared }: SeenFailure): void {
    if (this.#failed.size >= mostRemembered) this.#failed.clear();
    this.#failed.add(digest);
    const failures = this.#note(true);
    // Otherwise each restart during the fault would cost the first messages an attempt.
    const goesOn = wasSpared && !this.takesAll;
    if (++this.#inARow >= this.#limitFor(error) || failures >= mostly.opens || goesOn)
      this.#openedAt ??= this.#now();
  }

  #limitFor(error: unknown): number {
    if (isMisfit(error)) return inARow.schema;
    return this.#appliedAt === -Infinity ? inARow.fromStart : inARow.usual;
  }

  /** Returns how many of the last messages failed. */
  #note(hasFailed: boolean): number {
    if (this.#window.push(hasFailed) > windowSize) this.#window.shift();
    return this.#window.filter(Boolean).length;
  }
}

/** SQLSTATE class 42: a table, a column, a function or a right is missing. */
const isMisfit = (error: unknown): boolean => [...causes(error)].some((link) => /^42...$/.test(codeOf(link)));

/** The breakers of a consumer: one for each source, because each may have its own handler. */
export class HandlerBreakers {
  readonly #longestMs: number;
  readonly #bySource = new Map<string, HandlerBreaker>();

  constructor(longestMs: number) {
    this.#longestMs = longestMs;
  }

  /** Returns true if this failure must not use up an attempt. Sources share their tables, so a quiet one believes a busy one about those. */
  failed(source: string, failure: SeenFailure): boolean {
    if (this.of(source).failed(failure)) return true;
    return isMisfit(failure.error) && [...this.#bySource.values()].some(({ isOpen }) => isOpen);
  }

  of(source: string): HandlerBreaker {
    let breaker = this.#bySource.get(source);
    if (breaker === undefined) this.#bySource.set(source, (breaker = new HandlerBreaker(this.#longestMs)));
    return breaker;
  }
}
