import { ignore, InboxError } from "../../errors.ts";
import type { Intake, Source } from "../../inbox/source.ts";
import { failedAs } from "../../inbox/start-failure.ts";
import { closingSilentSockets } from "../../util/silent-sockets.ts";
import { within } from "../../util/within.ts";
import type { OpenRoute } from "../open-route.ts";
import type { MakeSource } from "../route-definition.ts";
import { Closers } from "../setup.ts";

/** A source that never started has nothing to acknowledge, so its end need not be awaited for long. */
const closeMs = 1_000;

/** The error for a source that is still starting after this time. */
export const noAnswer = (ms: number): InboxError =>
  failedAs("silent", new InboxError("source-failed", `The broker did not answer within ${ms} ms.`));

/** One try to make the source of a route and to start it. A source starts only once, so each try makes its own. */
export class SourceAttempt {
  /** Set when the route's `source` function has returned. */
  source: Source | undefined;
  /** Whether the source has started or delivered. From then on, the run stops and closes it. */
  isLive = false;
  hasDelivered = false;
  hasTimedOut = false;
  /** What the `source` function has passed to `onClose`. */
  readonly closers = new Closers();
  readonly #route: OpenRoute;
  readonly #limitMs: number;
  readonly #abandoned = new AbortController();

  /** `limitMs`: how long `make` and `start` may each take. */
  constructor(route: OpenRoute, limitMs: number) {
    this.#route = route;
    this.#limitMs = limitMs;
  }

  /** Makes the source, and checks the broker's settings. */
  make(make: MakeSource): Promise<Source> {
    return this.#step(() =>
      this.#route.makeSource(async (given, { url }) => {
        const made = await make(given, { url, onClose: this.closers.add });
        if (typeof made?.start === "function") this.source = made;
        this.#abandoned.signal.throwIfAborted();
        return made;
      }, ignore),
    );
  }

  /** Starts the source. `end` takes the place of `intake.end`. */
  start(intake: Intake, end: Intake["end"]): Promise<void> {
    const { signal } = this.#abandoned;
    const { kept } = this.#route.definition;
    const own: Intake = {
      ...intake,
      kept: kept === undefined ? intake.kept : undefined,
      deliver: (deliveries) => {
        // The broker delivers them again. A source that gets no room stops fetching.
        if (signal.aborted) return new Promise(ignore);
        if (deliveries.length > 0) this.isLive = this.hasDelivered = true;
        return intake.deliver(deliveries);
      },
      end: (error) => void (signal.aborted || end(error)),
    };
    return this.#step(async () => {
      if (kept !== undefined) intake.kept?.([await kept()].flat());
      signal.throwIfAborted();
      await this.source!.start(own);
      if (signal.aborted) await within(this.source!.stop(), closeMs);
      else this.isLive = true;
    });
  }

  /** Makes `make` and `start` reject at once, and ignores all that the source does from now on. */
  abandon(reason: Error = new InboxError("interrupted", "The source is no longer needed.")): void {
    this.#abandoned.abort(reason);
  }

  /** Closes all that a failed try has opened. Never rejects. */
  async close(): Promise<void> {
    const wasLive = this.isLive;
    this.isLive = false;
    this.abandon();
    const call = (end: () => unknown) => within(Promise.try(end), closeMs).catch(ignore);
    if (wasLive) await call(() => this.source?.stop());
    await call(() => this.source?.close());
    await call(() => this.closers.close());
  }

  async #step<T>(work: () => Promise<T>): Promise<T> {
    const { signal } = this.#abandoned;
    signal.throwIfAborted();
    const timer = setTimeout(() => {
      if (this.isLive) return;
      this.hasTimedOut = true;
      this.abandon(noAnswer(this.#limitMs));
    }, this.#limitMs);
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    signal.addEventListener("abort", () => reject(signal.reason));
    // Work that was abandoned may still open something.
    void closingSilentSockets(work, signal)
      .then(resolve, reject)
      .then(() => (signal.aborted ? this.close() : undefined));
    return promise.finally(() => clearTimeout(timer));
  }
}
