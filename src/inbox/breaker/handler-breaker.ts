import { causes, codeOf } from "../../errors.ts";
import { Breaker } from "../../queue/breaker.ts";

/** So many different messages must fail in a row: usually, if none was applied before, and if SQL does not fit the tables. */
const inARow = { usual: 10, fromStart: 5, schema: 3 };
const mostRemembered = 10_000;
const provenMs = 10_000;

/** A failure that would use up an attempt. */
export interface SeenFailure {
  readonly digest: string;
  readonly error: unknown;
  /** Whether its last attempt failed while nearly everything did, in any process. */
  readonly wasSpared: boolean;
}

/** The breaker of a handler. It also notices SQL that does not fit the tables, even if other messages are applied. */
export class HandlerBreaker {
  readonly #longestMs: number;
  readonly #now: () => number;
  readonly #breaker: Breaker;
  /** Messages whose SQL did not fit the tables. A bad migration may break only one type of them. */
  readonly #misfits = new Set<string>();
  #misfitTimes = { first: 0, last: -Infinity };
  #appliedAt = -Infinity;

  /** `longestMs`: after so long, failures count although nothing is applied. */
  constructor(longestMs: number, now = (): number => performance.now()) {
    this.#longestMs = longestMs;
    this.#now = now;
    this.#breaker = new Breaker(longestMs, now);
  }

  /** Whether failures use up no attempts. */
  get isOpen(): boolean {
    return this.#breaker.isOpen;
  }

  /** Whether all messages that wait for the handler should be tried now: it works, or has had its time. */
  get takesAll(): boolean {
    return (
      !this.isOpen &&
      !this.#hasManyMisfits &&
      (this.#breaker.hasGivenUp || this.#now() - this.#appliedAt < provenMs)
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
    this.#breaker.succeeded(digest);
    if (this.#misfits.size > 0 && this.#misfits.has(digest)) this.#misfits.clear();
  }

  /** Returns true if this failure must not use up an attempt. */
  failed(failure: SeenFailure): boolean {
    this.#breaker.failed({ digest: failure.digest, inARow: this.#limitFor(failure) });
    if (!isMisfit(failure.error)) return this.isOpen;
    const now = this.#now();
    if (now - this.#misfitTimes.last >= provenMs) this.#misfits.clear();
    this.#misfitTimes = { first: this.#misfits.size === 0 ? now : this.#misfitTimes.first, last: now };
    if (this.#misfits.size < mostRemembered) this.#misfits.add(failure.digest);
    return this.isOpen || this.#hasManyMisfits;
  }

  #limitFor({ error, wasSpared }: SeenFailure): number {
    // Otherwise each restart during the fault would cost the first messages an attempt.
    if (wasSpared && !this.takesAll) return 1;
    if (isMisfit(error)) return inARow.schema;
    return this.#appliedAt === -Infinity ? inARow.fromStart : inARow.usual;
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
    return isMisfit(failure.error) && this.isAnyOpen;
  }

  get isAnyOpen(): boolean {
    return [...this.#bySource.values()].some(({ isOpen }) => isOpen);
  }

  of(source: string): HandlerBreaker {
    let breaker = this.#bySource.get(source);
    if (breaker === undefined) this.#bySource.set(source, (breaker = new HandlerBreaker(this.#longestMs)));
    return breaker;
  }
}
