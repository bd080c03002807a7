import type { Pool } from "pg";
import { definitionOf, openPartsOf, type Consumer } from "../consumer/define-consumer.ts";
import type { Addressed } from "../consumer/destination-definition.ts";
import type { OpenConsumer } from "../consumer/open-consumer.ts";
import type { OpenRoute } from "../consumer/open-route.ts";
import type { Route } from "../consumer/route.ts";
import type { Schedules } from "../consumer/schedules/schedules.ts";
import { ignore, invalidOption } from "../errors.ts";
import { clockOf, ownClock } from "../outbox/clock.ts";
import type { StoreCore } from "../store/connection.ts";
import { isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { migrate } from "../store/schema/install.ts";
import { KitClock } from "./kit-clock.ts";
import { onDatabase, type OnDatabase } from "./on-database.ts";
import { takeSnapshot } from "./snapshot.ts";
import type { WaitingRow } from "./waiting-rows.ts";

const producerOf = (one: Consumer): string => definitionOf(one).outbox?.producer ?? one.name;

/** Whether a row is an effect that the relay of this consumer sends. */
export const isSentBy = (sender: Consumer | undefined, { producer, destination = "" }: WaitingRow): boolean =>
  producer === (sender && producerOf(sender)) && destination in (definitionOf(sender!).destinations ?? {});

/** The declared consumers of a kit, and the schemas in which they store. */
export class UsedConsumers {
  readonly clock = new KitClock();
  readonly #pool: Pool;
  readonly #url: string;
  readonly #store: StoreCore;
  readonly #asked = new Map<Consumer, Promise<Consumer>>();
  readonly #used: OnDatabase[] = [];
  readonly #restores: (() => Promise<void>)[] = [];

  constructor(pool: Pool, url: string, store: StoreCore) {
    this.#pool = pool;
    this.#url = url;
    this.#store = store;
  }

  /** See `TestKit.use`. */
  async use<Name extends string, Effects extends Addressed>(
    given: Consumer<Name, Effects>,
  ): Promise<Consumer<Name, Effects>> {
    return this.#asked.getOrInsertComputed(given, () => this.#add(given));
  }

  async #add(given: Consumer): Promise<Consumer> {
    const { schema } = definitionOf(given);
    if (typeof schema === "string" && (await migrate(this.#pool, { schema })).from === 0)
      this.#restores.push(await takeSnapshot(this.#pool, schema));
    const used = await onDatabase(given.with({ [ownClock]: this.clock } as object), {
      url: this.#url,
      spare: this.#pool,
    });
    const original = clockOf(definitionOf(given));
    // A copy from another kit keeps the time of that kit.
    if (!(original instanceof KitClock)) this.clock.originals.add(original);
    this.clock.set();
    this.#used.push(used);
    await openPartsOf(used.consumer);
    return used.consumer;
  }

  /** Finds a route, which is given as itself or as its `fetch`. Throws `invalid-option` unless its consumer has come from `use`. */
  route(given: unknown): Route {
    const route = this.#used
      .flatMap(({ consumer }) =>
        Object.keys(definitionOf(consumer).routes).map((name) => consumer.route(name)),
      )
      .find((one) => one === given || one.fetch === given);
    if (route === undefined)
      throw notUsed('a route of a consumer from kit.use, such as billing.route("payments")');
    return route;
  }

  /** Returns the consumer. Throws `invalid-option` unless it has come from `use`. */
  check(given: Consumer): Consumer {
    if (!this.#used.some(({ consumer }) => consumer === given)) throw notUsed("a consumer from kit.use");
    return given;
  }

  /** The producers of the other consumers. Their effects wait for their own relays. */
  producersBeside(given: Consumer): readonly string[] {
    return this.#used.map(({ consumer }) => producerOf(consumer)).filter((one) => one !== producerOf(given));
  }

  /** Returns each consumer's parts with each of its schemas. */
  async served(): Promise<readonly { readonly parts: OpenConsumer; readonly store: StoreCore }[]> {
    const all = [];
    for (const { consumer } of this.#used) {
      const parts = await openPartsOf(consumer);
      for (const store of await storesOf(parts)) all.push({ parts, store });
    }
    return all;
  }

  /** Returns the schedules of each consumer that has some. */
  async schedules(): Promise<readonly Schedules[]> {
    const all = await Promise.all(this.#used.map(({ consumer }) => openPartsOf(consumer)));
    return all.flatMap(({ schedules }) => schedules ?? []);
  }

  async stores(): Promise<readonly StoreCore[]> {
    const all = [this.#store, ...(await this.served()).map(({ store }) => store)];
    // A consumer's store replaces the kit's, because it has the keys of the payloads.
    return [...new Map(all.map((store) => [store.schema, store])).values()];
  }

  /** Returns the routes of these messages. Only those get a worker, because the worker of a webhook needs its secret. */
  async routesOf(rows: readonly WaitingRow[]): Promise<readonly OpenRoute[]> {
    const routes = new Map<string, OpenRoute>();
    for (const { parts, store } of await this.served())
      for (const row of rows) {
        const route =
          row.queue === parts.definition.name && row.store.schema === store.schema
            ? parts.routeOf(row.source)
            : undefined;
        if (route !== undefined) routes.set(`${route.name} ${row.queue}`, route);
      }
    return [...routes.values()];
  }

  /** Stops the consumers. Each opens again at its next call, and remembers nothing. */
  async stop(): Promise<void> {
    await Promise.all(this.#used.map(({ consumer }) => consumer.close()));
  }

  /** Stops the consumers, empties the schemas that `use` has made, and returns to the real time. */
  async reset(): Promise<void> {
    await this.stop();
    this.clock.set(0, 0);
    for (const restore of this.#restores) await restore();
  }

  async close(): Promise<void> {
    this.clock.set(0, 0);
    await Promise.all(this.#used.map(({ close }) => close().catch(ignore)));
  }
}

async function storesOf({ store }: OpenConsumer): Promise<readonly StoreCore[]> {
  return isSchemaStores(store)
    ? [store.home, ...(await store.list()).map((name) => store.storeOf(name))]
    : [store];
}

const notUsed = (wanted: string): Error =>
  invalidOption(
    `The kit takes only ${wanted}. Otherwise the test could change your own database. Begin with: const billing = await kit.use(consumer).`,
  );
