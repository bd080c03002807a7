import { invalidOption, PermanentError } from "../../errors.ts";
import type { MessageHandler } from "../../inbox/handler.ts";
import type { Processed } from "../../inbox/outcome.ts";
import type { Work, WorkOptions } from "../../inbox/run/work.ts";
import { errorToLog } from "../../message/error-text.ts";
import { isRejected, type Message, type Received } from "../../message/message.ts";
import { showValue } from "../../message/show-value.ts";
import { within } from "../../util/within.ts";
import type { HttpReceiverOptions, ReceiverSettings } from "./http-options.ts";
import { isResponse, storedResponse } from "./stored-response.ts";
import { isThenable } from "../../util/is-thenable.ts";

/** The receivers of one inbox that have the same `source`. */
interface Namesakes {
  readonly handler: unknown;
  differ: boolean;
  readonly workers: Set<Work>;
}

const namesakesOf = new WeakMap<object, Map<string, Namesakes>>();

/** An option of `work` by which a service compares the receivers of all its inboxes: their handlers, by consumer and source. */
export const handlersOfService: unique symbol = Symbol("handlers of a service");

/** What a service gives to `work`. */
export type ServiceWork = WorkOptions & { readonly [handlersOfService]?: Map<string, unknown> };

// GitHub waits 10 seconds for an answer.
const catchUpMs = 3_000;

/** Looks after the messages of a receiver that wait in the database: those that failed, and those that an operator has retried. */
export class WaitingRequests<Data> {
  readonly #options: HttpReceiverOptions<Data>;
  readonly #settings: ReceiverSettings;
  readonly #namesakes: Namesakes;

  constructor(options: HttpReceiverOptions<Data>, settings: ReceiverSettings) {
    const { inbox, handler } = options;
    this.#options = options;
    this.#settings = settings;
    const bySource = namesakesOf.get(inbox) ?? new Map<string, Namesakes>();
    this.#namesakes = bySource.get(settings.source) ?? { handler, differ: false, workers: new Set() };
    namesakesOf.set(inbox, bySource.set(settings.source, this.#namesakes));
    if (this.#namesakes.handler === handler) return;
    if (this.#hasWorker()) throw this.#sharedName();
    this.#namesakes.differ = true;
  }

  /** See `HttpReceiver.work`. */
  work(options: ServiceWork = {}): Work {
    const { inbox, handler } = this.#options;
    const handlers = options[handlersOfService];
    const name = `${inbox.consumer}\0${this.#settings.source}`;
    if (this.#namesakes.differ || (handlers?.get(name) ?? handler) !== handler) throw this.#sharedName();
    handlers?.set(name, handler);
    this.#forgetEnded();
    const work = this.#start(options, requestOf);
    this.#namesakes.workers.add(work);
    return work;
  }

  /** With `keepFailed`, stores a message that was not settled. Returns the outcome to answer with. */
  async after(message: Received, processed: Processed, request: Request): Promise<Processed> {
    const { keepFailed, source } = this.#settings;
    const { inbox } = this.#options;
    if (!keepFailed || isRejected(message)) return processed;
    if (processed.outcome === "stored" && !this.#hasWorker()) await this.#catchUp(message, request);
    if (processed.settle === "ack") return processed;
    const kept = await inbox.accept(message, { source });
    if (kept.settle !== "ack") {
      inbox.log.error(
        `Webhook ${showValue(message.id)} could not be stored: ${errorToLog(kept.error)} Have its sender deliver it again.`,
      );
      return processed;
    }
    if (this.#hasWorker()) return kept;
    // Nothing is known to retry it, so the sender still sees a failure.
    this.#askForWorker();
    return processed;
  }

  /** Without a worker, a copy that is sent by hand would otherwise be answered and never applied. */
  async #catchUp(copy: Message, request: Request): Promise<void> {
    if (this.#namesakes.differ) throw this.#sharedName();
    const work = this.#start({ untilDrained: true, listen: false }, (message) =>
      message.id === copy.id && message.producer === copy.producer && message.tenant === copy.tenant
        ? request
        : requestOf(message),
    );
    if (!(await within(work.finished, catchUpMs))) this.#askForWorker();
    await work.stop();
  }

  #start(options: WorkOptions, requestFor: (message: Message) => Request): Work {
    const { inbox, handler } = this.#options;
    const { source, format, maxAnswerBytes } = this.#settings;
    // Nobody gets a response, but a 5xx must still roll back.
    const checked = (value: unknown): unknown =>
      isResponse(value) ? storedResponse(value, "", maxAnswerBytes).then(() => undefined) : value;
    const handle: MessageHandler<Data> = (message, context) => {
      const value = handler(message, { ...context, request: requestFor(message) });
      return isThenable(value) ? Promise.resolve(value).then(checked) : checked(value);
    };
    return inbox.work(handle, { format, ...options, sources: [source].concat(options.sources ?? []) });
  }

  #hasWorker(): boolean {
    this.#forgetEnded();
    return this.#namesakes.workers.size > 0;
  }

  #forgetEnded(): void {
    const { workers } = this.#namesakes;
    for (const work of workers) if (work.health().status === "ended") workers.delete(work);
  }

  #askForWorker(): void {
    const { source } = this.#settings;
    this.#options.inbox.log.repeated(
      "warn",
      source,
      `A failed message of ${source} is stored. Call receiver.work() to retry it.`,
    );
  }

  #sharedName(): Error {
    return invalidOption(
      `Receivers with different handlers have the source ${showValue(this.#settings.source)}, so one could retry the messages of another. Give each its own source.`,
    );
  }
}

/** Stands in for the request of a stored message. Its URL and method are not stored, and a guess could change the wrong row. */
function requestOf({ headers }: Message): Request {
  const request = new Request("http://localhost/", { method: "POST" });
  for (const [name, value] of Object.entries(headers)) {
    try {
      request.headers.set(name, value);
    } catch {
      // A format has made this header, and HTTP cannot carry it. It is in `message.headers`.
    }
  }
  const get = (): never => {
    throw new PermanentError("The URL and method of a request are not stored. Use the message instead.");
  };
  return Object.defineProperties(request, { url: { get }, method: { get } });
}
