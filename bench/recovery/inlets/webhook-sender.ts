import { once } from "node:events";
import { Agent, request, type IncomingMessage, type RequestOptions } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { typeOf, type Event } from "../job.ts";
import { bodyOf, type Inlet } from "./inlet.ts";

/** GitHub gives up after this time. */
const patienceMs = 10_000;

/** Resolves with whether a replica has answered a request with 2xx in time. */
export async function succeeds(options: RequestOptions, withinMs: number, body = ""): Promise<boolean> {
  const sent = request({ ...options, host: "127.0.0.1", signal: AbortSignal.timeout(withinMs) });
  try {
    const [response] = (await once(sent.end(body), "response")) as [IncomingMessage];
    await once(response.resume(), "end");
    return response.statusCode! < 300;
  } catch {
    return false;
  }
}

/** Posts GitHub's webhooks to the replicas in turn. It posts one request of a key at a time, so that keys have an order. */
export class WebhookSender implements Inlet {
  /** How many requests got an error or no answer. */
  failures = 0;
  readonly #ports: readonly number[];
  // With a timeout, the agent closes an idle connection before the server does.
  readonly #agent = new Agent({ keepAlive: true, timeout: patienceMs });
  readonly #waiting: Event[] = [];
  readonly #busyKeys = new Set<string>();
  /** The events that failed in a flood. `undefined` while there is no flood. */
  #putAside: Event[] | undefined;
  readonly #mostAtOnce: number;
  #posted = 0;
  #isClosed = false;

  constructor(ports: readonly number[], mostAtOnce: number) {
    this.#ports = ports;
    this.#mostAtOnce = mostAtOnce;
  }

  async send(events: readonly Event[]): Promise<void> {
    this.#waiting.push(...events);
    this.#postWaiting();
  }

  /** Posts each event at once, however many requests are open. Failed requests wait for `endFlood`. */
  flood(): void {
    this.#putAside = [];
  }

  endFlood(): void {
    const failed = this.#putAside ?? [];
    this.#putAside = undefined;
    void this.send(failed);
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
  }

  #postWaiting(): void {
    while (!this.#isClosed && (this.#putAside !== undefined || this.#busyKeys.size < this.#mostAtOnce)) {
      const at = this.#waiting.findIndex(({ key }) => !this.#busyKeys.has(key));
      if (at < 0) return;
      void this.#deliver(this.#waiting.splice(at, 1)[0]!);
    }
  }

  async #deliver(event: Event): Promise<void> {
    this.#busyKeys.add(event.key);
    if (!(await this.#post(event))) {
      this.failures++;
      if (this.#putAside === undefined) await sleep(200);
      (this.#putAside ?? this.#waiting).unshift(event);
    }
    this.#busyKeys.delete(event.key);
    this.#postWaiting();
  }

  #post(event: Event): Promise<boolean> {
    const port = this.#ports[this.#posted++ % this.#ports.length];
    const headers = {
      "content-type": "application/json",
      "x-github-delivery": String(event.n),
      "x-github-event": typeOf(event),
      tenant: event.tenant ?? "shop",
    };
    const options = { port, path: "/webhooks/events", method: "POST", headers, agent: this.#agent };
    return succeeds(options, patienceMs, bodyOf(event));
  }
}
