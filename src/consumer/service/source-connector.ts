import { setTimeout as sleep } from "node:timers/promises";
import { ignore } from "../../errors.ts";
import type { Intake, Source } from "../../inbox/source.ts";
import { failureOf } from "../../inbox/start-failure.ts";
import { delayAfter } from "../../util/back-off.ts";
import type { OpenRoute } from "../open-route.ts";
import type { MakeSource } from "../route-definition.ts";
import { currentSource } from "./current-source.ts";
import { noAnswer, SourceAttempt } from "./source-attempt.ts";
import { SourceTrouble } from "./source-trouble.ts";

const afterSilence = { delayMs: 500, factor: 2, maxDelayMs: 5_000, jitter: 0.5 };
/** A broker that is starting may refuse too, and an operator may create the missing queue. So a refused route also tries again. */
const afterRefusal = { delayMs: 2_000, factor: 2, maxDelayMs: 30_000, jitter: 0.5 };
/** The limit of a try doubles each time that it is reached, so that a source which is only slow starts in the end. */
const limits = { delayMs: 30_000, factor: 2, maxDelayMs: 600_000, jitter: 0 };

export interface ConnectorParts {
  readonly route: OpenRoute;
  readonly make: MakeSource;
  /** Called when a source is made and checked. Resolves with the intake of its run, or with `undefined` after `leave`. */
  readonly intakeFor: () => Promise<Intake | undefined>;
}

/**
 * Makes and starts the source of a service's route, and decides for every broker what a failure means. While the service waits for
 * its sources, any failure but silence ends the start. Afterwards, no failure does: the route reports it, and tries again.
 */
export class SourceConnector {
  readonly trouble: SourceTrouble;
  /** Resolves when the source has started, or after `leave`. Rejects with the error that ends the service's start. */
  readonly ready: Promise<void>;
  /** Resolves when no try is left. Never rejects. */
  readonly done: Promise<void>;
  readonly #parts: ConnectorParts;
  readonly #started = Promise.withResolvers<void>();
  readonly #left = Promise.withResolvers<undefined>();
  readonly #leaving = new AbortController();
  #attempt!: SourceAttempt;
  #lastError: unknown;
  #isAwaited = true;
  #isPaused = false;

  constructor(parts: ConnectorParts) {
    this.#parts = parts;
    this.trouble = new SourceTrouble(parts.route);
    parts.route.onClose(() => this.#attempt.closers.close());
    const trying = this.#keepTrying();
    this.ready = Promise.race([this.#started.promise, trying]);
    this.done = trying.catch(ignore);
    this.ready.catch(ignore);
  }

  /** Returns the source for the run. Its `start` passes the intake to `onStart`, and resolves when a try has succeeded, or after `leave`. */
  forRun(onStart: (intake: Intake) => void): Source {
    const live = (): Source | undefined => (this.#attempt.isLive ? this.#attempt.source : undefined);
    return currentSource(this.#attempt.source!, live, {
      start: (intake) => {
        onStart(intake);
        // The service stops the run if the start has failed.
        return Promise.race([this.#started.promise.catch(() => this.#left.promise), this.#left.promise]);
      },
      stop: async () => {
        this.leave();
        await live()?.stop();
      },
      pause: async () => {
        this.#isPaused = true;
        await live()?.pause?.();
      },
      resume: async () => {
        this.#isPaused = false;
        await live()?.resume?.();
      },
    });
  }

  /** The service has waited for so long, and now runs with or without this source. */
  endWait(waitedMs: number): void {
    this.#isAwaited = false;
    if (this.#attempt.isLive || this.#leaving.signal.aborted) return;
    this.trouble.failed(this.#lastError ?? noAnswer(waitedMs), this.#attempt.source?.name);
  }

  /** Tries no more. A source that has started stays open for its run. */
  leave(): void {
    this.#leaving.abort();
    this.#left.resolve(undefined);
    if (!this.#attempt.isLive) this.#attempt.abandon();
  }

  async #keepTrying(): Promise<void> {
    const { signal } = this.#leaving;
    const counts = { refusals: 0, others: 0, timeouts: 0 };
    while (!signal.aborted) {
      const limitMs = delayAfter(limits, counts.timeouts + 1, Math.random);
      const attempt = (this.#attempt = new SourceAttempt(this.#parts.route, limitMs));
      try {
        return await this.#try(attempt);
      } catch (error) {
        const kind = failureOf(error);
        const endsStart = this.#isAwaited && kind !== "silent";
        this.#lastError = error;
        if (!this.#isAwaited && !signal.aborted) this.trouble.failed(error, attempt.source?.name);
        const closing = attempt.close();
        if (endsStart && !signal.aborted) {
          // At once, because the service may stop waiting while the source closes.
          this.#started.reject(error);
          return closing;
        }
        await closing;
        if (attempt.hasTimedOut) counts.timeouts++;
        const [delays, count] =
          kind === "refused" ? [afterRefusal, ++counts.refusals] : [afterSilence, ++counts.others];
        await sleep(delayAfter(delays, count, Math.random), undefined, { signal }).catch(ignore);
      }
    }
  }

  async #try(attempt: SourceAttempt): Promise<void> {
    const source = await attempt.make(this.#parts.make);
    const intake = await Promise.race([this.#parts.intakeFor(), this.#left.promise]);
    if (intake === undefined) return attempt.close();
    const refused = Promise.withResolvers<Error>();
    let wasAwaited = false;
    const wasPaused = this.#isPaused;
    // Some brokers refuse only the first read, as Pub/Sub does without a role. After a late start, that must not stop the service.
    const end: Intake["end"] = (error) =>
      error === undefined || this.#isAwaited || wasAwaited || attempt.hasDelivered
        ? intake.end(error)
        : refused.resolve(error);
    const starting = attempt.start(intake, end).catch((error: unknown) => {
      // Its messages are in hand, so no other source can take its place.
      if (!attempt.hasDelivered) throw error;
      intake.end(error as Error);
    });
    await Promise.race([starting, this.#left.promise]);
    if (!attempt.isLive) return attempt.close();
    wasAwaited = this.#isAwaited;
    // The run has told its pause to an earlier source.
    if (wasPaused || this.#isPaused) await source.pause?.();
    if (wasPaused && !this.#isPaused) await source.resume?.();
    this.trouble.started();
    this.#started.resolve();
    const error = await Promise.race([refused.promise, this.#left.promise]);
    if (error !== undefined) throw error;
  }
}
