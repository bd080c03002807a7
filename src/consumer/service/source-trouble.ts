import { randomUUID } from "node:crypto";
import { ignore } from "../../errors.ts";
import { failureOf } from "../../inbox/start-failure.ts";
import { storedName } from "../../inbox/routing/source-names.ts";
import { homeStore } from "../../store/many-schemas/schema-stores.ts";
import {
  reportUnavailable,
  reportUnavailableEveryMs,
  withdrawUnavailable,
  type UnavailableSource,
} from "../../store/sources/unavailable.ts";
import { within } from "../../util/within.ts";
import type { OpenRoute } from "../open-route.ts";

/** A report that is not withdrawn expires by itself, so a stop does not wait long for the database. */
const lastWriteMs = 2_000;

/** Tells the log, the route's health and the doctor why the source of a route has not started. */
export class SourceTrouble {
  readonly #route: OpenRoute;
  readonly #reporter: { readonly workerId: string; readonly consumer: string; readonly route: string };
  #current: Pick<UnavailableSource, "source" | "isRefused" | "error"> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #writing: Promise<void> = Promise.resolve();
  #isQueued = false;

  constructor(route: OpenRoute) {
    this.#route = route;
    this.#reporter = { workerId: randomUUID(), consumer: route.options.consumer, route: route.name };
  }

  /** The text of the last error, until the source has started. */
  get error(): string | undefined {
    return this.#current?.error;
  }

  /** `source`: the source's name, if it is known. */
  failed(error: unknown, source: string | undefined): void {
    const { name, log } = this.#route;
    const isRefused = failureOf(error) === "refused";
    const text = log.textOf(error);
    this.#current = { source: source && storedName(source), isRefused, error: text };
    log.repeated(
      isRefused ? "error" : "warn",
      `start of ${name}, refused: ${isRefused}`,
      `The route ${name} reads nothing from its source, and keeps trying. The rest of the service runs. ${text}`,
    );
    this.#timer ??= setInterval(() => this.#write(), reportUnavailableEveryMs).unref();
    this.#write();
  }

  started(): void {
    if (this.#current === undefined) return;
    this.#route.log.warn(`The source of the route ${this.#route.name} has started.`);
    this.#withdraw();
  }

  async close(): Promise<void> {
    if (this.#current !== undefined) this.#withdraw();
    await within(this.#writing, lastWriteMs);
  }

  #withdraw(): void {
    clearInterval(this.#timer);
    this.#current = this.#timer = undefined;
    this.#write();
  }

  /** One after another, so that a slow report cannot come after its withdrawal. The route's worker logs an outage of the database. */
  #write(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#writing = this.#writing
      .then(() => {
        this.#isQueued = false;
        const store = homeStore(this.#route.options.store);
        return this.#current === undefined
          ? withdrawUnavailable(store, this.#reporter)
          : reportUnavailable(store, { ...this.#reporter, ...this.#current });
      })
      .catch(ignore);
  }
}
