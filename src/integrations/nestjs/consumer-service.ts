import type {
  OnApplicationBootstrap,
  OnApplicationShutdown,
  OnModuleDestroy,
  OnModuleInit,
} from "@nestjs/common";
import type { IncomingMessage, ServerResponse } from "node:http";
import { setTimeout } from "node:timers/promises";
import { stoppingResponse } from "../../consumer/service/entrance.ts";
import { toNodeListener } from "../../webhooks/hosts/node-listener.ts";
import { type Consumer, definitionOf } from "../../consumer/define-consumer.ts";
import type { ConsumerChanges } from "../../consumer/definition.ts";
import type { Addressed } from "../../consumer/destination-definition.ts";
import { ignore } from "../../errors.ts";
import { createLog, textForAll, type Log } from "../../observe/log.ts";
import { aFlag } from "../../util/options/option-rules.ts";
import { restartedByHost, type Service } from "../../consumer/service/service.ts";
import { delayAfter } from "../../util/back-off.ts";
import { forgottenOrm } from "./forgotten-orm.ts";
import { atCall, bindProviders, providedBy, type Providers } from "./injected.ts";
import { nestLogger } from "./nest-logger.ts";

/** How long to wait before each new start. */
const restarts = { delayMs: 1_000, factor: 2, maxDelayMs: 60_000, jitter: 0.5 };

/**
 * The consumer, and what the application replaces in it, such as `pool`, `orm` and `around`.
 * The module never closes what you give it.
 *
 * @remarks
 * If the application has an ORM and the consumer has a route, you must set `orm`, or the application does not start. Set it to `false` if
 * no handler writes to the consumer's database through that ORM.
 */
export interface ConsumerModuleOptions extends ConsumerChanges {
  /** What `defineConsumer` returns. */
  readonly consumer: Consumer;
  /** Whether this process runs the sources, workers and relay. Set it to `false` in processes that only answer requests. Default `true`. */
  readonly run?: boolean | undefined;
}

/** A health indicator's result for `@nestjs/terminus`. From version 12 on, `status` can also be `degraded`. */
export type ConsumerHealth = Record<string, { status: "up" | "down"; routes: Record<string, string> }>;

/**
 * The consumer of `ConsumerModule`. Inject it to serve webhooks and health checks, or to give messages to a route.
 * To inject it outside the module that imports `ConsumerModule`, add `ConsumerModule` to that module's `exports`.
 *
 * @remarks
 * A testing module needs only `compile()`. The service then stores effects and processes messages, but starts no source, worker or relay.
 *
 * If a source fails, the whole consumer stops and starts again. It waits longer after each try, up to a minute. At shutdown, the service
 * waits for running handlers in `onModuleDestroy`, and responds to new webhooks with 503.
 */
export class ConsumerService<Name extends string = string, Effects extends Addressed = Addressed>
  implements OnModuleInit, OnApplicationBootstrap, OnModuleDestroy, OnApplicationShutdown
{
  readonly #options: ConsumerModuleOptions;
  readonly #app: Providers;
  readonly #findOrm: () => object | undefined;
  readonly #stopping = new AbortController();
  readonly #requests = new Set<Promise<Response>>();
  #consumer: Consumer<Name, Effects> | undefined;
  #log!: Log;
  #service: Service | undefined;
  #ended: Promise<void> | undefined;

  constructor(options: ConsumerModuleOptions, app: Providers, findOrm: () => object | undefined) {
    // `consumer.with` checks all other options.
    const { run = true } = options;
    aFlag(run, "run");
    this.#options = { ...options, run };
    this.#app = app;
    this.#findOrm = findOrm;
  }

  /**
   * The consumer with the application's providers, pool and ORM. Use it in place of the one that you import. It works before `init()`.
   * Give it no message in a constructor or a factory, because the provider of the handler may not exist yet.
   */
  get consumer(): Consumer<Name, Effects> {
    if (this.#consumer !== undefined) return this.#consumer;
    const { consumer, run: _, orm, ...changes } = this.#options;
    const declared = definitionOf(consumer);
    const logger = changes.logger ?? declared.logger ?? nestLogger();
    this.#log = createLog(logger);
    const own = bindProviders(consumer, atCall(providedBy(this.#app)));
    const changed = own.with({ ...changes, logger, orm: orm === false ? undefined : orm });
    return (this.#consumer = changed as Consumer<Name, Effects>);
  }

  /** Answers a request to a route's webhook. Give it a controller's `@Req()` and `@Res()`, and create the application with `rawBody: true`. */
  webhook(route: Name, request: IncomingMessage, response: ServerResponse): void {
    const { fetch } = this.consumer.route(route);
    toNodeListener(async (arrived) => {
      if (this.#stopping.signal.aborted) return stoppingResponse();
      const answer = fetch(arrived);
      this.#requests.add(answer);
      return answer.finally(() => this.#requests.delete(answer));
    })(request, response);
  }

  /**
   * For a health check of `@nestjs/terminus`: whether the routes and destinations of this process make progress.
   * It is `down` only while the consumer is stopped. It is `degraded` during an outage of the database, or if messages or effects fail or
   * wait too long. Terminus then still responds with 200, because a restart would not help.
   */
  async health(key: string = this.consumer.name): Promise<ConsumerHealth> {
    const { status: own = "ok", runs = {} } = (await this.#service?.health()) ?? {};
    const routes = Object.fromEntries(Object.entries(runs).map(([name, run]) => [name, run.status]));
    const status: string = own === "stopping" ? "down" : own === "ok" ? "up" : "degraded";
    return { [key]: { status: status as "up", routes } };
  }

  /** Checks the consumer and its providers, which all exist by now. */
  onModuleInit(): void {
    void this.consumer;
    const { consumer, orm } = this.#options;
    bindProviders(consumer, providedBy(this.#app));
    const { orm: declared, routes } = definitionOf(consumer);
    const mustChoose = (orm ?? declared) === undefined && Object.keys(routes).length > 0;
    const found = mustChoose ? this.#findOrm() : undefined;
    if (found !== undefined) throw forgottenOrm(consumer.name, found);
  }

  /** Starts the consumer. If an option is wrong or the database is away, the application does not start. */
  async onApplicationBootstrap(): Promise<void> {
    if (this.#options.run) this.#ended = this.#keepRunning(await this.#start());
  }

  /** Finishes what has begun. Nest calls this before `onApplicationShutdown`, where you close your own pool. */
  async onModuleDestroy(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#requests);
    await this.#service?.stop().catch(ignore);
    await this.#ended;
  }

  /** Ends the pool, which a late request may have opened again. */
  async onApplicationShutdown(): Promise<void> {
    await this.#consumer?.close();
  }

  async #start(): Promise<Service> {
    const options = { port: false, signals: false, [restartedByHost]: true } as const;
    return (this.#service = await this.consumer.start(options));
  }

  /** Starts the consumer again, so that the rest of the application does not end with a broker that is away. */
  async #keepRunning(first: Service): Promise<void> {
    const { signal } = this.#stopping;
    let service: Service | undefined = first;
    for (let failures = 1; ; failures++) {
      const since = performance.now();
      let why = "A source has ended.";
      try {
        service ??= await this.#start();
        await (signal.aborted ? service.stop() : service.finished);
        if (signal.aborted) return;
      } catch (error) {
        why = textForAll(error);
      }
      if (performance.now() - since > restarts.maxDelayMs) failures = 1;
      const ms = delayAfter(restarts, failures, Math.random);
      const next = signal.aborted ? "" : `, and starts again in ${Math.ceil(ms / 1_000)} s`;
      this.#log.error(`Consumer "${this.consumer.name}" has stopped${next}: ${why}`);
      await setTimeout(ms, undefined, { signal }).catch(ignore);
      if (signal.aborted) return;
      service = undefined;
    }
  }
}
