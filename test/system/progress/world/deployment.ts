import type pg from "pg";
import type { Consumer } from "../../../../src/index.ts";
import type { Books } from "../judge/books.ts";
import { routesOf } from "../scenario.ts";
import { runApplication } from "./application.ts";
import { sleep } from "./clock.ts";
import { consumerOf } from "./consumer.ts";
import { Link } from "./link.ts";
import type { Network } from "./network.ts";
import type { Product } from "./product.ts";
import { Replica } from "./replica.ts";

export interface DeploymentParts {
  readonly network: Network;
  readonly url: string;
  readonly product: Product;
  /** The release that the last replica runs, if it differs. */
  readonly beside: Product | undefined;
  readonly books: Books;
  /** The books of all consumers, by their names. */
  readonly allBooks: ReadonlyMap<string, Books>;
}

/** By then, each replica knows of a pause. */
const noticeMs = 2_000;
const operator = { by: "operator", why: "the scenario" };

/** One consumer's replicas, and the application that gives them work. */
export class Deployment {
  readonly books: Books;
  readonly replicas: readonly Replica[];
  readonly #product: Product;
  readonly #link: Link;
  readonly #pool: pg.Pool;
  readonly #consumer: Consumer;

  constructor({ network, url, product, beside, books, allBooks }: DeploymentParts) {
    const { scenario } = books;
    this.books = books;
    this.replicas = Array.from({ length: scenario.replicas }, (_, number) => {
      const isOlder = beside !== undefined && number === scenario.replicas - 1;
      const own = isOlder ? beside : product;
      return new Replica({ product: own, books, allBooks, link: new Link(network), url, number });
    });
    this.#product = product;
    this.#link = new Link(network);
    const pool = (this.#pool = this.#link.pool(url, 8));
    const routes = [...new Set(this.replicas.flatMap(({ number }) => routesOf(scenario, number)))];
    this.#consumer = consumerOf({ product, books, allBooks, pool, replica: -1, routes });
  }

  get statements(): number {
    return this.replicas.reduce((sum, one) => sum + one.link.statements, 0);
  }

  /** Does what comes before the scenario's start. */
  async prepare(): Promise<void> {
    const { startAtMs, webhooks } = this.books.scenario;
    await this.#consumer.store();
    if (startAtMs === undefined) await this.#start();
    if (webhooks?.pausedForMs === undefined) return;
    await this.#operate("pause");
    await sleep(noticeMs);
  }

  /** Resolves when all that the scenario does to this consumer has happened. */
  async act(): Promise<void> {
    const { books, replicas } = this;
    const { trouble, startAtMs, webhooks } = books.scenario;
    await Promise.all([
      runApplication({ books, consumer: this.#consumer, pool: this.#pool, replicas }),
      trouble && replicas[0]!.suffer(trouble),
      startAtMs !== undefined && sleep(startAtMs).then(() => this.#start()),
      webhooks?.pausedForMs !== undefined && sleep(webhooks.pausedForMs).then(() => this.#operate("resume")),
    ]);
  }

  async stop(): Promise<void> {
    await Promise.all([
      ...this.replicas.map((one) => one.stop()),
      this.#consumer.close().then(() => this.#pool.end()),
    ]);
  }

  /** Breaks the connections that are left. */
  cut(): void {
    for (const one of [this.#link, ...this.replicas.map(({ link }) => link)]) one.cut();
  }

  async #start(): Promise<void> {
    for (const replica of this.replicas) await replica.start();
  }

  async #operate(action: "pause" | "resume"): Promise<void> {
    const admin = this.#product.createAdmin({ store: this.#product.postgres(this.#pool) });
    await admin[action]({ consumer: this.books.scenario.consumer, route: "orders" }, operator);
  }
}
