import { errorToLog } from "../../message/error-text.ts";
import { chunksOf } from "../../util/in-parallel.ts";
import type { HeldMessage } from "../messages-in-hand.ts";
import { acknowledge, setDeadline, type Subscriber } from "./subscription-api.ts";

// A request may have 512 KB, and an ack id has about 200 bytes.
const maxIds = 1_000;
const longestDeadlineSeconds = 600;

/** Tells Pub/Sub what became of messages. Never rejects: a message that Pub/Sub hears nothing of comes again after its deadline. */
export class Leases {
  readonly #subscriber: Subscriber;
  readonly #deadlineMs: number;
  readonly #warn: (text: string, cause?: unknown) => void;
  /** The messages of the next acknowledgement, which starts when the current one has ended. */
  readonly #done: HeldMessage[] = [];
  #acknowledging = Promise.resolve();
  #extending: Promise<void> | undefined;
  readonly #returning = new Set<Promise<void>>();

  constructor(subscriber: Subscriber, deadlineMs: number, warn: (text: string, cause?: unknown) => void) {
    this.#subscriber = subscriber;
    this.#deadlineMs = deadlineMs;
    this.#warn = warn;
  }

  /** Sends one request at a time, because a subscription with exactly-once delivery refuses a key's acknowledgements out of order. */
  acknowledge(messages: readonly HeldMessage[]): Promise<void> {
    if (messages.length === 0) return Promise.resolve();
    if (this.#done.length === 0)
      this.#acknowledging = this.#acknowledging.then(() => this.#acknowledgeDone());
    for (const message of messages) this.#done.push(message);
    return this.#acknowledging;
  }

  /** Gives messages back. They come again after `afterMs`, or after 10 minutes if that is less. */
  giveBack(messages: readonly HeldMessage[], afterMs: number): Promise<void> {
    const seconds = Math.min(Math.ceil(afterMs / 1_000), longestDeadlineSeconds);
    // An extension that arrived later would undo this.
    const returning = Promise.resolve(this.#extending).then(() =>
      this.#send(messages, "returned, so they come again after their deadline", (chunk) =>
        setDeadline(this.#subscriber, handlesOf(chunk), seconds),
      ),
    );
    this.#returning.add(returning);
    return returning.finally(() => this.#returning.delete(returning));
  }

  /** Renews the deadlines of which a third is over. */
  extend(messages: Iterable<HeldMessage>): Promise<void> {
    return (this.#extending ??= this.#extendDue(messages).finally(() => (this.#extending = undefined)));
  }

  /** Resolves when all requests have ended. */
  async sent(): Promise<void> {
    await Promise.all([this.#acknowledging, this.#extending, ...this.#returning]);
  }

  #acknowledgeDone(): Promise<void> {
    return this.#send(this.#done.splice(0), "acknowledged, so they may come again as duplicates", (chunk) =>
      acknowledge(this.#subscriber, handlesOf(chunk)),
    );
  }

  #extendDue(messages: Iterable<HeldMessage>): Promise<void> {
    const now = performance.now();
    const due = [...messages].filter(({ visibleAt }) => visibleAt - now <= (this.#deadlineMs * 2) / 3);
    return this.#send(due, "extended, so other consumers may get them too", async (chunk) => {
      await setDeadline(this.#subscriber, handlesOf(chunk), this.#deadlineMs / 1_000);
      for (const message of chunk) message.visibleAt = now + this.#deadlineMs;
    });
  }

  async #send(
    messages: readonly HeldMessage[],
    what: string,
    call: (chunk: readonly HeldMessage[]) => Promise<void>,
  ): Promise<void> {
    for (const chunk of chunksOf(messages, maxIds)) {
      await call(chunk).catch((error: unknown) =>
        this.#warn(`Messages could not be ${what}: ${errorToLog(error)}`, error),
      );
    }
  }
}

const handlesOf = (messages: readonly HeldMessage[]): string[] => messages.map(({ handle }) => handle);
