import { PermanentError } from "../../errors.ts";
import type { MessageHandler } from "../../inbox/handler.ts";
import type { Processed } from "../../inbox/outcome.ts";
import type { Work, WorkOptions } from "../../inbox/run/work.ts";
import { errorToLog } from "../../message/error-text.ts";
import { isRejected, type Message, type Received } from "../../message/message.ts";
import { showValue } from "../../message/show-value.ts";
import { within } from "../../util/within.ts";
import type { HttpReceiverOptions, ReceiverSettings } from "./http-options.ts";
import { Namesakes, ofService, type ServiceWork } from "./namesakes.ts";
import { isResponse, storedResponse } from "./stored-response.ts";
import { isThenable } from "../../util/is-thenable.ts";

// GitHub waits 10 seconds for an answer.
const catchUpMs = 3_000;

/** Looks after the messages of a receiver that wait in the database: those that failed, and those that an operator has retried. */
export class WaitingRequests<Data> {
  readonly #options: HttpReceiverOptions<Data>;
  readonly #settings: ReceiverSettings;
  readonly #namesakes: Namesakes;

  constructor(options: HttpReceiverOptions<Data>, settings: ReceiverSettings) {
    this.#options = options;
    this.#settings = settings;
    this.#namesakes = Namesakes.join(options, settings.source);
  }

  /** See `HttpReceiver.work`. */
  work(options: ServiceWork = {}): Work {
    this.#namesakes.check(this.#options, options[ofService]);
    const work = this.#start(options, requestOf);
    this.#namesakes.addWorker(work, this.#options);
    return work;
  }

  /** With `keepFailed`, stores a message that was not settled. Returns the outcome to answer with. */
  async after(message: Received, processed: Processed, request: Request): Promise<Processed> {
    const { keepFailed, source } = this.#settings;
    const { inbox } = this.#options;
    this.#namesakes.warn(this.#options);
    if (!keepFailed || isRejected(message)) return processed;
    if (processed.outcome === "stored" && !this.#namesakes.hasWorker(inbox))
      await this.#catchUp(message, request);
    if (processed.settle === "ack") return processed;
    const kept = await inbox.accept(message, { source });
    if (kept.settle !== "ack") {
      inbox.log.error(
        `Webhook ${showValue(message.id)} could not be stored: ${errorToLog(kept.error)} Have its sender deliver it again.`,
      );
      return processed;
    }
    if (this.#namesakes.hasWorker(inbox)) return kept;
    // Nothing is known to retry it, so the sender still sees a failure.
    this.#askForWorker();
    return processed;
  }

  /** Without a worker, a copy that is sent by hand would otherwise be answered and never applied. */
  async #catchUp(copy: Message, request: Request): Promise<void> {
    this.#namesakes.check(this.#options);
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
    // No response is sent, but a 5xx must still roll back.
    const checked = (value: unknown): unknown =>
      isResponse(value) ? storedResponse(value, "", maxAnswerBytes).then(() => undefined) : value;
    const handle: MessageHandler<Data> = (message, context) => {
      const value = handler(message, { ...context, request: requestFor(message) });
      return isThenable(value) ? Promise.resolve(value).then(checked) : checked(value);
    };
    return inbox.work(handle, { format, ...options, sources: [source].concat(options.sources ?? []) });
  }

  #askForWorker(): void {
    const { source } = this.#settings;
    this.#options.inbox.log.repeated(
      "warn",
      source,
      `A failed message of ${source} is stored. Call receiver.work() to retry it.`,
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
