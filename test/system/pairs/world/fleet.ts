import { setTimeout as sleep } from "node:timers/promises";
import type { JoinedResult, JsonMessageInput, Route } from "transactional-inbox";
import type { Host } from "../lists/features.ts";
import { Broker } from "./broker.ts";
import { applyInOwnTransaction } from "./own-transaction.ts";
import { consumerOf, firstRelease, type Release } from "./service.ts";
import type { World } from "./world.ts";

/** One instance of the service, with its own pool. */
export interface Replica {
  readonly route: Route;
  readonly broker: Broker;
  fetch(request: Request): Promise<Response>;
  inTransaction(message: JsonMessageInput): Promise<JoinedResult<unknown>>;
  stop(): Promise<unknown>;
}

const everyMs = 2_000;

/** The replicas of a case, behind a load balancer. */
export class Fleet {
  /** What applies stored messages now. */
  worker: Host["worker"];
  /** Whether the schedule has had a call that failed, or that took the time of the next one. */
  hasMissedCalls = false;
  /** The place in the journal at which replicas were last told to stop. */
  stoppedAt = 0;
  readonly #world: World;
  #replicas: Replica[] = [];
  #stopped: Promise<unknown> = Promise.resolve();
  #turn = 0;

  constructor(world: World) {
    this.#world = world;
    this.worker = world.host.worker;
  }

  /** The replica whose turn it is, if one is running. */
  next(): Replica | undefined {
    return this.#replicas[this.#turn++ % this.#world.host.replicas];
  }

  /** Stops all replicas, and starts those of a new release. */
  async deploy(changes: Partial<Release>): Promise<void> {
    const world = this.#world;
    await this.stop();
    world.release = { ...world.release, ...changes };
    while (this.#replicas.length < world.host.replicas)
      this.#replicas.push(await this.#start(world.release.name));
    // The former consumer gets no traffic, and applies what waits under its name.
    if (world.release.name !== firstRelease.name) this.#replicas.push(await this.#start(firstRelease.name));
    world.journal.note(`deployed ${JSON.stringify(world.release)}`);
  }

  async stop(): Promise<void> {
    const stopping = this.#replicas.splice(0).map((replica) => replica.stop());
    if (stopping.length > 0) this.stoppedAt = this.#world.journal.note("the replicas are told to stop");
    await (this.#stopped = Promise.all([this.#stopped, ...stopping]));
  }

  /** Stops the former consumer, as the last step of a rename. */
  async stopFormer(): Promise<void> {
    await this.#replicas.splice(this.#world.host.replicas)[0]?.stop();
  }

  /** Waits until all stored letters are applied. If nothing would apply them, it calls `runDue`. */
  async drain(): Promise<void> {
    const { oracle, operator } = this.#world;
    await oracle.eventually("nothing is lost", 400, async () => {
      if (this.worker === "nothing") await operator.consumer.runDue({ timeLimitMs: 60_000, everyMs: 100 });
      return (await operator.waiting()).map(({ messageId }) => `${messageId} still waits`).sort();
    });
    // Until it has missed two calls, that counts as a schedule, and a webhook may rightly get 202.
    if (this.worker === "nothing") await sleep(300);
  }

  async #start(name: string): Promise<Replica> {
    const world = this.#world;
    const broker = new Broker(world.has("type-from-topic"));
    const declared = consumerOf(
      world,
      name,
      world.has("source") && name === world.release.name ? broker.source : undefined,
    );
    const consumer = declared.with({ url: world.database.line.url });
    const { release } = world;
    const route = consumer.route(release.route);
    const inTransaction: Replica["inTransaction"] = (message) =>
      applyInOwnTransaction(world, { consumer, release }, message);
    if (this.worker === "service") {
      const { fetch, stop, finished } = await consumer.start({ port: false, signals: false });
      finished.catch((error: unknown) => world.oracle.fail("the service keeps running", String(error)));
      return { route, broker, inTransaction, fetch, stop };
    }
    let isStopped = this.worker === "nothing";
    const call = async () => {
      const beganAt = performance.now();
      try {
        await consumer.runDue({ timeLimitMs: 120_000, everyMs });
        this.hasMissedCalls ||= performance.now() - beganAt > everyMs;
      } catch (error) {
        this.hasMissedCalls = true;
        world.journal.note(`runDue rejects: ${String(error)}`);
      }
    };
    async function schedule(): Promise<void> {
      for (await sleep(everyMs); !isStopped; await sleep(everyMs)) await call();
    }
    if (!isStopped) await call();
    const calls = schedule();
    // A platform ends an instance only when its requests and calls are over.
    const stop = async () => {
      isStopped = true;
      await Promise.all([calls, ...world.inFlight]);
      await consumer.close();
    };
    return { route, broker, inTransaction, fetch: route.fetch, stop };
  }
}
