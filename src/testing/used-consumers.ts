import type { Pool } from "pg";
import { definitionOf, openPartsOf, type Consumer } from "../consumer/define-consumer.ts";
import type { Addressed } from "../consumer/destination-definition.ts";
import type { OpenRoute } from "../consumer/open-route.ts";
import { openRouteOf, type Route } from "../consumer/route.ts";
import { ignore, invalidOption } from "../errors.ts";
import type { Relay } from "../relay/create-relay.ts";
import { query, type StoreCore } from "../store/connection.ts";
import { isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { migrate } from "../store/schema/install.ts";
import { checkDeclared, onDatabase, type OnDatabase } from "./on-database.ts";
import { takeSnapshot } from "./snapshot.ts";

/** In every state, because all messages of a route may be behind those of another. */
const sourcesSql = "select distinct source from inbox.waiting where queue = $1::text";

/** The declared consumers of a kit, and the schemas in which they store. */
export class UsedConsumers {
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
    checkDeclared(given);
    if (!this.#asked.has(given)) this.#asked.set(given, this.#add(given));
    return this.#asked.get(given)!;
  }

  async #add(given: Consumer): Promise<Consumer> {
    const { schema } = definitionOf(given);
    if (typeof schema === "string" && (await migrate(this.#pool, { schema })).from === 0)
      this.#restores.push(await takeSnapshot(this.#pool, schema));
    const used = await onDatabase(given, this.#url, this.#pool);
    this.#used.push(used);
    await openPartsOf(used.consumer);
    return used.consumer;
  }

  /** Opens a route, which is given as itself or as its `fetch`. Rejects with `invalid-option` unless its consumer has come from `use`. */
  async open(given: unknown): Promise<{ readonly route: Route; readonly parts: OpenRoute }> {
    const route = this.#used
      .flatMap(({ consumer }) =>
        Object.keys(definitionOf(consumer).routes).map((name) => consumer.route(name)),
      )
      .find((one) => one === given || one.fetch === given);
    if (route === undefined)
      throw notUsed('a route of a consumer from kit.use, such as billing.route("payments")');
    return { route, parts: await openRouteOf(route) };
  }

  /** Makes a relay for a consumer's destinations, if it has any. Rejects with `invalid-option` unless it has come from `use`. */
  async relayOf(given: Consumer): Promise<Relay | undefined> {
    if (!this.#used.some(({ consumer }) => consumer === given)) throw notUsed("a consumer from kit.use");
    return (await openPartsOf(given)).createRelay();
  }

  /** The producers of the other consumers. Their effects wait for their own relays. */
  producersBeside(given: Consumer): readonly string[] {
    const producerOf = (one: Consumer): string => definitionOf(one).outbox?.producer ?? one.name;
    return this.#used.map(({ consumer }) => producerOf(consumer)).filter((one) => one !== producerOf(given));
  }

  async stores(): Promise<readonly StoreCore[]> {
    const all = [this.#store];
    for (const { consumer } of this.#used) all.push(...(await storesOf(consumer)));
    // A consumer's store replaces the kit's, because it has the keys of the payloads.
    return [...new Map(all.map((store) => [store.schema, store])).values()];
  }

  /** Only routes with stored messages get a worker, because the worker of a webhook needs its secret. */
  async routesWithMessages(): Promise<readonly OpenRoute[]> {
    const routes = new Map<string, OpenRoute>();
    for (const { consumer } of this.#used) {
      const parts = await openPartsOf(consumer);
      for (const store of await storesOf(consumer))
        for (const { source } of await query<{ source: string }>(store, sourcesSql, [consumer.name])) {
          const route = parts.routeOf(source);
          if (route !== undefined) routes.set(`${route.name} ${consumer.name}`, route);
        }
    }
    return [...routes.values()];
  }

  /** Stops the consumers, and empties the schemas that `use` has made. Each consumer opens again at its next call, and remembers nothing. */
  async reset(): Promise<void> {
    await Promise.all(this.#used.map(({ consumer }) => consumer.close()));
    for (const restore of this.#restores) await restore();
  }

  async close(): Promise<void> {
    await Promise.all(this.#used.map(({ close }) => close().catch(ignore)));
  }
}

async function storesOf(consumer: Consumer): Promise<readonly StoreCore[]> {
  const { store } = await openPartsOf(consumer);
  return isSchemaStores(store)
    ? [store.home, ...(await store.list()).map((name) => store.storeOf(name))]
    : [store];
}

const notUsed = (wanted: string): Error =>
  invalidOption(
    `The kit takes only ${wanted}. Otherwise the test could change your own database. Begin with: const billing = await kit.use(consumer).`,
  );
