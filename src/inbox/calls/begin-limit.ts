import { InboxError } from "../../errors.ts";
import type { TryLater } from "../../message/outcome.ts";

/** What a receiver or a Lambda function adds to a call of `process` or `processBatch`. */
export interface CallLimits {
  /**
   * When it fires, each message that is still waiting for a key, a lane, a connection or its own copy is answered `busy`, and its handler
   * is not called. A handler that has begun runs on.
   */
  readonly beginUntil?: BeginSignal | undefined;
  /** When it fires, a handler that has begun is rolled back too. */
  readonly deadline?: AbortSignal | undefined;
}

/** `connecting`: a message waits for a connection. `connected`: that wait is over. `begun`: its handler runs. */
export type BeginStage = "connecting" | "connected" | "begun";

/** The part of an `AbortSignal` that a limit needs. */
export interface BeginSignal {
  readonly aborted: boolean;
  /** Told how far the messages have come. */
  reached?(stage: BeginStage): void;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

/** The answer for a message that has not begun in time. */
export const notInTime = () =>
  ({
    outcome: "busy",
    settle: "retry",
    retryAfterMs: 1_000,
    error: new InboxError("busy", "The message could not begin in time, so its handler was not called."),
  }) as const;

/** Limits how long the messages of one call may begin: until its signal fires, its time is over, or the consumer is paused. */
export class BeginLimit {
  readonly signal: BeginSignal | undefined;
  readonly deadline: AbortSignal | undefined;
  /** What answers each message that has no outcome yet. */
  readonly #answers = new Map<object, () => void>();
  readonly #running = new Set<object>();
  readonly #giveUp = (): void => {
    for (const [item, answer] of this.#answers) if (!this.#running.has(item)) answer();
  };
  readonly #waitMs: number | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isLate = false;
  #paused: TryLater | undefined;
  #onEmpty: (() => void) | undefined;

  /** `waitMs` counts from its first message. */
  constructor(limits: CallLimits | undefined, waitMs?: number) {
    this.signal = limits?.beginUntil;
    this.deadline = limits?.deadline;
    this.#waitMs = waitMs;
  }

  /** Whether its time is over. */
  get isLate(): boolean {
    return this.#isLate;
  }

  /** Whether no handler may begin any more. The caller may have its answer already. */
  get isOver(): boolean {
    return this.isPaused || this.#isLate || this.signal?.aborted === true;
  }

  /** Whether a pause has ended it. A later resume does not change that. */
  get isPaused(): boolean {
    return this.#paused !== undefined;
  }

  /** The answer for its messages that have not begun when it is over. */
  get refusal(): TryLater {
    return this.#paused ?? notInTime();
  }

  /** Gives this answer to the messages that wait. Resolves when they have left their lanes and transactions. */
  pause(answer: TryLater): Promise<void> {
    if (this.isOver) return Promise.resolve();
    this.#paused = answer;
    const hasWaiting = [...this.#answers.keys()].some((item) => !this.#running.has(item));
    const left = new Promise<void>((resolve) => (hasWaiting ? (this.#onEmpty = resolve) : resolve()));
    this.#giveUp();
    return left;
  }

  /** Calls `answer` if it ends while this message waits. */
  add(item: object, answer: () => void): void {
    this.signal?.addEventListener("abort", this.#giveUp);
    this.#answers.set(item, answer);
    if (this.#waitMs === undefined) return;
    this.#timer ??= setTimeout(() => {
      if (this.isOver) return;
      this.#isLate = true;
      this.#giveUp();
    }, this.#waitMs).unref();
  }

  /** Called when the message has its outcome. */
  delete(item: object): void {
    this.#answers.delete(item);
    if (this.#answers.size > 0) return;
    this.signal?.removeEventListener("abort", this.#giveUp);
    clearTimeout(this.#timer);
    this.#onEmpty?.();
  }

  /** Called before the handler of a transaction, unless `isOver`. */
  begins(item: object): void {
    this.#running.add(item);
    this.reached("begun");
  }

  /** See `BeginSignal`. */
  reached(stage: BeginStage): void {
    this.signal?.reached?.(stage);
  }

  /** Whether the handler of this message has begun. */
  isRunning(item: object): boolean {
    return this.#running.has(item);
  }

  /** Called when the transaction has ended, and the message must be tried again. */
  waitsAgain(item: object): void {
    if (this.#running.delete(item) && this.isOver) this.#answers.get(item)?.();
  }
}

type Limited = readonly { readonly limit: BeginLimit | undefined }[];

/** Whether the callers of all these messages have given up, so that a transaction would be in vain. */
export const areAllOver = (batch: Limited): boolean => batch.every(({ limit }) => limit?.isOver === true);

/** Whether the handlers of all these messages may begin. If so, their callers now wait for the outcome. */
export function mayBegin(batch: Limited): boolean {
  for (const { limit } of batch) if (limit?.isOver === true) return false;
  for (const item of batch) item.limit?.begins(item);
  return true;
}
