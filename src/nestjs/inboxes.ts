import { Logger as NestLogger, type OnApplicationBootstrap, type OnModuleDestroy } from "@nestjs/common";
import { setTimeout } from "node:timers/promises";
import { delayAfter } from "../util/back-off.ts";
import { invalidOption } from "../errors.ts";
import { createInbox, type Inbox } from "../compat/inference/create-inbox.ts";
import type { Health } from "../inbox/report/health.ts";
import type { Run } from "../inbox/run/run.ts";
import { textForAll, type Logger } from "../observe/log.ts";
import { createOutbox, type Outbox, type OutboxOptions } from "../outbox/outbox.ts";
import { watchForgottenOrm } from "./forgotten-orm.ts";
import type { FoundHandler, InboxHandlerOptions } from "./inbox-handler.ts";
import type { InboxModuleOptions } from "./options.ts";

/** A health indicator's result for `@nestjs/terminus`. From version 12 on, `status` can also be `degraded`. */
export type InboxesHealth = Record<
  string,
  { status: "up" | "down"; consumers: Record<string, Health["status"]> }
>;

/** How long to wait before each new start. */
export const restarts = { delayMs: 1_000, factor: 2, maxDelayMs: 60_000, jitter: 0.5 };

/** The inboxes of an application. Inject it where you need an inbox or the outbox yourself, such as in a controller. */
export class Inboxes implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #options: Omit<InboxModuleOptions, "sources" | "run">;
  readonly #sources: NonNullable<InboxModuleOptions["sources"]>;
  readonly #runHandlers: boolean;
  readonly #findHandlers: () => readonly FoundHandler[];
  readonly #findOrm: () => object | undefined;
  readonly #log: Logger;
  readonly #inboxes = new Map<string, Inbox>();
  readonly #runs = new Map<string, Run>();
  readonly #stopping = new AbortController();
  #ended: Promise<unknown> = Promise.resolve();
  #outbox: Outbox | undefined;

  constructor(
    options: InboxModuleOptions,
    findHandlers: () => readonly FoundHandler[],
    findOrm: () => object | undefined = () => undefined,
  ) {
    const { sources = {}, run = true, logger = nestLogger(), ...rest } = options;
    this.#options = { ...rest, logger };
    this.#sources = sources;
    this.#runHandlers = run;
    this.#findHandlers = findHandlers;
    this.#findOrm = findOrm;
    this.#log = logger;
  }

  /** The inbox of a consumer: that of its `@InboxHandler`, or a new one. */
  get(consumer: string): Inbox {
    return this.#inboxes.get(consumer) ?? this.#create({ consumer });
  }

  /** The outbox, for transactions of your own. Needs the option `outbox: { producer }`. */
  get outbox(): Outbox {
    const { store, outbox: { producer, headers } = {} } = this.#options;
    if (producer === undefined) throw invalidOption("InboxModule needs the option outbox: { producer }.");
    // It refuses a store of many schemas itself.
    return (this.#outbox ??= createOutbox({ store: store as OutboxOptions["store"], producer, headers }));
  }

  /** For a health check of `@nestjs/terminus`: whether the handlers of this process make progress. */
  async health(key = "inbox"): Promise<InboxesHealth> {
    const found = await Promise.all(
      [...this.#runs].map(async ([name, run]) => [name, await run.health()] as const),
    );
    const down = found.some(
      ([, { status, lastError }]) =>
        status === "store-away" || (status === "ended" && lastError !== undefined),
    );
    const degraded = found.some(
      ([, { status, stuck }]) => status === "failing" || status === "stalled" || stuck !== undefined,
    );
    const status: string = down ? "down" : degraded ? "degraded" : "up";
    return {
      [key]: {
        status: status as "up",
        consumers: Object.fromEntries(found.map(([name, run]) => [name, run.status])),
      },
    };
  }

  /** Starts the handlers. All are checked before the first one begins. */
  onApplicationBootstrap(): void {
    const starts = this.#findHandlers().map((handler) => this.#prepare(handler));
    if (this.#runHandlers) this.#ended = Promise.all(starts.map((start) => start()));
  }

  /** Finishes what is in hand. Nest calls this before `onApplicationShutdown`, where you close the database. */
  async onModuleDestroy(): Promise<void> {
    this.#stopping.abort();
    await Promise.allSettled([...this.#runs.values()].map((run) => run.stop()));
    await this.#ended;
  }

  #create(options: Omit<InboxHandlerOptions, "source" | "run">): Inbox {
    const all = { ...this.#options, ...options };
    const inbox = createInbox(all.orm === false ? { ...all, orm: undefined } : all);
    this.#inboxes.set(options.consumer, inbox);
    return inbox;
  }

  #prepare({ name, options, handle }: FoundHandler): () => Promise<void> {
    const { consumer, source, run, ...own } = options;
    const createSource = Object.hasOwn(this.#sources, source) ? this.#sources[source] : undefined;
    if (createSource === undefined) {
      const known = Object.keys(this.#sources).join(", ") || "none";
      throw invalidOption(
        `${name} reads from "${source}", but the sources of InboxModule are: ${known}. Add it there.`,
      );
    }
    const inbox = this.#create({ ...own, consumer });
    const { orm: given, protect } = { ...this.#options, ...own };
    const repeatable = (run?.protect ?? protect)?.kind === "idempotent";
    const orm = given === undefined && this.#runHandlers && !repeatable ? this.#findOrm() : undefined;
    const handler = orm === undefined ? handle : watchForgottenOrm(handle, { orm, name, log: inbox.log });
    const begin = (): Run => {
      const begun = inbox.run(createSource(consumer), handler, run);
      this.#runs.set(consumer, begun);
      return begun;
    };
    // Wrong options throw here, and the application does not start.
    return () => this.#keepRunning(consumer, begin(), begin);
  }

  /** Starts a failed run again, so that the rest of the application does not end with a broker that is away. */
  async #keepRunning(consumer: string, first: Run, begin: () => Run): Promise<void> {
    const { signal } = this.#stopping;
    let run: Run | undefined = first;
    for (let failures = 1; !signal.aborted; failures++) {
      const since = performance.now();
      try {
        await (run ?? begin()).finished;
        return;
      } catch (error) {
        if (signal.aborted) return;
        if (performance.now() - since > restarts.maxDelayMs) failures = 1;
        const ms = delayAfter(restarts, failures, Math.random);
        this.#log.error(
          `Consumer "${consumer}" has stopped, and starts again in ${Math.ceil(ms / 1_000)} s: ${textForAll(error)}`,
        );
        await setTimeout(ms, undefined, { signal }).catch(() => undefined);
        run = undefined;
      }
    }
  }
}

/** Logs through Nest. Without `debug` lines, because there is one for each message. */
export function nestLogger(): Logger {
  const logger = new NestLogger("Inbox");
  return {
    debug: () => undefined,
    info: (text) => logger.log(text),
    warn: (text) => logger.warn(text),
    error: (text) => logger.error(text),
  };
}
