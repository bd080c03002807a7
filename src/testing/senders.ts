import type { HttpReceiver } from "../webhooks/receiver.ts";
import { firstSecret } from "../webhooks/verify/verify.ts";
import type { OpenRoute } from "../consumer/open-route.ts";
import { forRoute, partsFound, type Parts } from "../consumer/route-message.ts";
import type { Route } from "../consumer/route.ts";
import { receive } from "../inbox/calls/receive.ts";
import type { MessageHandler } from "../inbox/handler.ts";
import type { Given, Inbox } from "../inbox/inbox.ts";
import type { Processed } from "../inbox/outcome.ts";
import { errorToLog } from "../message/error-text.ts";
import { isRejected, type Received } from "../message/message.ts";
import { senderIn } from "../message/senders/sender.ts";
import { Retries, type Storage } from "./retries.ts";
import { signedRequests, type RouteWebhook } from "./signed-request.ts";
import type { TestMessage } from "./test-kit.ts";

type Receiver = ((request: Request) => Response | Promise<Response>) & Partial<Pick<HttpReceiver, "work">>;

/** Delivers the messages and webhooks of one test, and keeps those that fail. */
export class Senders {
  readonly retries: Retries;
  /** Each handler has a source, so that a stored message comes back to it. */
  readonly #sources = new Map<object, string>();

  constructor(storage: Storage) {
    this.retries = new Retries(storage);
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
    return this.#send(inbox.consumer, message, () => inbox.process(message, handler, { source }));
  }

  /** The same for a route. */
  async deliverTo(route: Route, parts: OpenRoute, given: TestMessage): Promise<Processed<unknown>> {
    const draft = receive({ producer: "test", ...given });
    const { producer = "test" }: Parts = isRejected(draft) ? {} : partsFound(parts, draft, parts.path);
    const message = forRoute(parts, { producer, ...given });
    return this.#send(parts.inbox.consumer, message, () => route.process(message));
  }

  async #send<Result>(
    consumer: string,
    message: Received,
    send: () => Promise<Processed<Result>>,
  ): Promise<Processed<Result>> {
    const line =
      isRejected(message) || message.key === undefined
        ? undefined
        : JSON.stringify([consumer, message.tenant, message.key]);
    const first: Processed<Result> = this.retries.holds(line)
      ? { outcome: "busy", settle: "retry" }
      : await send();
    if (first.settle === "retry") this.retries.hold({ line, again: () => send().then(whyUnsettled) });
    return first;
  }

  /** See `TestKit.webhook`. */
  async webhook(receiver: Receiver, webhook: RouteWebhook): Promise<Response> {
    const request = signedRequests(webhook);
    if (receiver.work !== undefined) this.retries.addWorker(receiver, receiver.work);
    return this.#post(receiver, request);
  }

  /** The same for a route. */
  async webhookTo(parts: OpenRoute, webhook: RouteWebhook): Promise<Response> {
    const receiver = parts.receiver();
    const { verify } = parts.definition.webhook!;
    const chosen = senderIn(parts.definition.webhook);
    const own = typeof verify === "object" ? verify : undefined;
    const {
      scheme = own?.scheme,
      secret = firstSecret((own ?? chosen)?.secret) || undefined,
      url = parts.path,
    } = webhook;
    const request = signedRequests({ ...webhook, scheme, secret, url } as RouteWebhook, false, chosen);
    return this.#post(receiver, request);
  }

  async #post(receiver: Receiver, request: () => Request): Promise<Response> {
    const first = await receiver(request());
    if (first.status >= 500) this.retries.hold({ again: async () => whyRefused(await receiver(request())) });
    return first;
  }
}

const whyUnsettled = ({ settle, outcome, error }: Processed): string | undefined =>
  settle === "ack" ? undefined : errorToLog(error ?? `The outcome is ${outcome}.`);

const whyRefused = ({ status }: Response): string | undefined =>
  status < 500 ? undefined : `A webhook was answered with ${status}. The log says why.`;
