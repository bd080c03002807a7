import type { Consumer, Service } from "../../../../src/index.ts";
import type { Presence } from "../judge/waits.ts";
import { routesOf, schedule, type Trouble } from "../scenario.ts";
import { sleep } from "./clock.ts";
import { consumerOf, type ConsumerParts } from "./consumer.ts";
import type { Link } from "./link.ts";

export interface ReplicaParts extends Pick<ConsumerParts, "product" | "books" | "allBooks"> {
  readonly link: Link;
  readonly url: string;
  readonly number: number;
}

/** A scheduled call begins nothing that might outlast its time limit, so only its first part is judged. */
const judgedOfCallMs = 3_500;

/** One process of the service. */
export class Replica implements Presence {
  readonly number: number;
  readonly link: Link;
  isStopping = false;
  /** Its consumer since the last start. */
  consumer: Consumer | undefined;
  readonly #parts: ReplicaParts;
  #stop: (() => Promise<void>) | undefined;
  #isRunning = false;
  #calledAt = -Infinity;

  constructor(parts: ReplicaParts) {
    this.#parts = parts;
    this.number = parts.number;
    this.link = parts.link;
  }

  get servesUntil(): number {
    if (this.#isRunning) return Infinity;
    return this.#parts.books.time < this.#calledAt + judgedOfCallMs ? this.#calledAt : -Infinity;
  }

  async start(): Promise<void> {
    const { books, link, url, number } = this.#parts;
    const routes = routesOf(books.scenario, number);
    const pool = link.pool(
      url,
      books.scenario.part === "relay" ? 4 : books.scenario.calls * routes.length + 3,
    );
    const consumer = (this.consumer = consumerOf({ ...this.#parts, pool, replica: number, routes }));
    const ending = new AbortController();
    const calling = books.scenario.isScheduled ? this.#callOnSchedule(consumer, ending.signal) : undefined;
    const service: Service | undefined = calling
      ? undefined
      : await consumer.start({ port: false, signals: false });
    this.#isRunning = service !== undefined;
    this.#stop = async () => {
      ending.abort();
      await (calling ?? service?.stop());
      await consumer.close();
      await pool.end();
    };
  }

  async stop(): Promise<void> {
    const stop = this.#stop;
    this.#stop = undefined;
    this.#isRunning = false;
    this.isStopping = true;
    await stop?.();
    this.isStopping = false;
  }

  async suffer({ kind, atMs, forMs }: Trouble): Promise<void> {
    const { books } = this.#parts;
    await sleep(atMs);
    books.note(`replica ${this.number}: ${kind}`);
    if (kind === "restart") await this.stop();
    else {
      books.cutAt = books.time;
      this.link.cut();
    }
    await sleep(forMs);
    this.link.isDown = false;
    if (kind === "restart") await this.start();
    books.note(`replica ${this.number} is back`);
  }

  async #callOnSchedule(consumer: Consumer, ending: AbortSignal): Promise<void> {
    const { books } = this.#parts;
    let waitMs = 1_000 + 700 * this.number;
    while (await sleep(waitMs, ending)) {
      this.#calledAt = books.time;
      books.note(`replica ${this.number} calls runDue`);
      await consumer.runDue(schedule).catch((error: unknown) => books.fault("runDue rejects", String(error)));
      books.note(`replica ${this.number} returns from runDue`);
      waitMs = this.#calledAt + schedule.everyMs - books.time;
    }
  }
}
