import type { HttpReceiver } from "../brokers/http/receiver.ts";
import { receive } from "../inbox/calls/receive.ts";
import type { MessageHandler } from "../inbox/handler.ts";
import type { Given, Inbox } from "../inbox/inbox.ts";
import type { Processed } from "../inbox/outcome.ts";
import { errorToLog } from "../message/error-text.ts";
import { isRejected } from "../message/message.ts";
import type { StoreCore } from "../store/connection.ts";
import { Retries } from "./retries.ts";
import { signedRequests, type TestWebhook } from "./signed-request.ts";

type Receiver = ((request: Request) => Response | Promise<Response>) & Partial<Pick<HttpReceiver, "work">>;

/** Delivers the messages and webhooks of one test, and keeps those that fail. */
export class Senders {
  readonly retries: Retries;
  /** Each handler has a source, so that a stored message comes back to it. */
  readonly #sources = new Map<object, string>();

  constructor(store: StoreCore) {
    this.retries = new Retries(store);
  }

  /** See `TestKit.deliver`. */
  async deliver<Data, Db, Result>(
    inbox: Inbox<Data, Db>,
    handler: MessageHandler<Data, Result, Db>,
    given: Given,
  ): Promise<Processed<Result>> {
    const message = receive(given);
    const source = this.#sources.get(handler) ?? `test:${this.#sources.size + 1}`;
    this.#sources.set(handler, source);
    this.retries.addWorker(`${source} ${inbox.consumer}`, (options) =>
      inbox.work(handler, { ...options, sources: [source] }),
    );
    const line =
      isRejected(message) || message.key === undefined
        ? undefined
        : JSON.stringify([inbox.consumer, message.tenant, message.key]);
    const send = (): Promise<Processed<Result>> => inbox.process(message, handler, { source });
    const first: Processed<Result> = this.retries.holds(line)
      ? { outcome: "busy", settle: "retry" }
      : await send();
    if (first.settle === "retry") this.retries.hold({ line, again: () => send().then(whyUnsettled) });
    return first;
  }

  /** See `TestKit.webhook`. */
  async webhook(receiver: Receiver, webhook: TestWebhook): Promise<Response> {
    const request = signedRequests(webhook);
    if (receiver.work !== undefined) this.retries.addWorker(receiver, receiver.work);
    const first = await receiver(request());
    if (first.status >= 500) this.retries.hold({ again: async () => whyRefused(await receiver(request())) });
    return first;
  }
}

const whyUnsettled = ({ settle, outcome, error }: Processed): string | undefined =>
  settle === "ack" ? undefined : errorToLog(error ?? `The outcome is ${outcome}.`);

const whyRefused = ({ status }: Response): string | undefined =>
  status < 500 ? undefined : `A webhook was answered with ${status}. The log says why.`;
