import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { sendResponse } from "../../webhooks/hosts/node-listener.ts";
import { toRequest } from "../../webhooks/read/node-request.ts";
import { problemResponse } from "../../webhooks/answer/problem.ts";
import type { HttpReceiver } from "../../webhooks/receiver.ts";
import { pathOf, ServedRequest, takesServed, type AnyRequest } from "../../webhooks/read/served-request.ts";
import { mustBe, type Rule } from "../../util/options/option-rules.ts";
import { keepAliveMs } from "../../util/keep-alive.ts";
import { within } from "../../util/within.ts";
import type { OpenRoute } from "../open-route.ts";
import type { ServiceHealth } from "./service-health.ts";

/** Where a service answers health checks. */
const healthPath = "/health";

/** The rule of a webhook's `path`. A request could not reach any other path. */
export const aWebhookPath: Rule = mustBe(
  `a path such as "/webhooks/stripe", other than "${healthPath}"`,
  (path) =>
    typeof path === "string" &&
    path.startsWith("/") &&
    new URL(`http://localhost${path}`).pathname === path &&
    path !== healthPath,
);

/** As long as a run waits for its handlers by default. The sender of a request that is cut off sends it again. */
const stopTimeoutMs = 10_000;
/** The time for the last answers to leave. */
const flushMs = 1_000;

/** A route with a webhook, and its receiver. */
export type Served = { readonly route: OpenRoute; readonly receiver: HttpReceiver };

/** The HTTP side of a service: passes requests to receivers, and lets them finish when it closes. */
export class Entrance {
  readonly #receivers: ReadonlyMap<string, Served>;
  readonly #health: () => Promise<ServiceHealth>;
  readonly #inHand = new Set<Promise<Response>>();
  #asking: Promise<ServiceHealth> | undefined;
  #server: Server | undefined;
  #isDraining = false;
  #isClosed = false;

  constructor(receivers: Readonly<Record<string, Served>>, health: () => Promise<ServiceHealth>) {
    const former = Object.values(receivers).flatMap((one) =>
      one.route.formerPaths.map((path) => [path, one] as const),
    );
    // A route that has a path now comes before one that had it earlier.
    this.#receivers = new Map([...former, ...Object.entries(receivers)]);
    this.#health = health;
  }

  get port(): number | undefined {
    return (this.#server?.address() as AddressInfo | null | undefined)?.port;
  }

  /** See `Service.fetch`. */
  readonly fetch = (request: Request): Promise<Response> => this.#answer(request);

  async #answer(request: AnyRequest): Promise<Response> {
    const pathname = pathOf(request);
    if (pathname === healthPath) return this.#answerHealth();
    const receiver = this.#receivers.get(pathname)?.receiver;
    if (receiver === undefined)
      return problemResponse({ status: 404, code: "not-found", title: "No receiver has this path." });
    if (this.#isClosed) return stoppingResponse();
    const answer =
      request instanceof ServedRequest && !takesServed(receiver)
        ? receiver(toRequest(request.incoming))
        : receiver(request as Request);
    this.#inHand.add(answer);
    return answer.finally(() => this.#inHand.delete(answer));
  }

  /** Rejects if the port is taken. */
  async listen(port: number, host: string | undefined): Promise<void> {
    // An import of node:http would load all of `fetch`.
    const server = process.getBuiltinModule("node:http").createServer((request, response) => {
      // A connection that is kept alive would hold up the end.
      response.once("finish", () => this.#isClosed && server.closeIdleConnections());
      // Otherwise, a load balancer might reuse the connection just as the port closes.
      if (this.#isDraining) response.setHeader("connection", "close");
      void sendResponse(request, response, () =>
        this.#answer(request.method === "POST" ? new ServedRequest(request) : toRequest(request)),
      );
    });
    server.keepAliveTimeout = keepAliveMs;
    await once(server.listen(port, host), "listening");
    this.#server = server;
  }

  /** Goes on taking requests for this long, while load balancers learn that the service stops. */
  async drain(ms: number): Promise<void> {
    this.#isDraining = true;
    await sleep(ms);
  }

  /** Refuses new requests, and waits for those that have begun. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const server = this.#server;
    const closed = new Promise((resolve) => server?.close(resolve));
    await within(Promise.allSettled(this.#inHand), stopTimeoutMs);
    if (server !== undefined && !(await within(closed, flushMs))) server.closeAllConnections();
  }

  /** Anyone who can send a webhook can ask, so the answer has no names or errors, and requests share one question to the brokers. */
  async #answerHealth(): Promise<Response> {
    const { status } = await (this.#asking ??= this.#health().finally(() => (this.#asking = undefined)));
    return Response.json(
      { status },
      { status: status === "stopping" ? 503 : 200, headers: { "cache-control": "no-store" } },
    );
  }
}

/** Answers a request that comes while the service stops. */
export const stoppingResponse = (): Response =>
  problemResponse({ status: 503, code: "try-again", title: "The service is stopping.", retryAfterMs: 1_000 });
