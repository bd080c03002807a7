import { connectionOver, type Connection } from "./connection.ts";
import type { DriverConnection } from "./drivers/driver.ts";
import { homeStore, isSchemaStores, type SchemaStores } from "./many-schemas/schema-stores.ts";
import type { Admission, Store } from "./store.ts";

/** Rejects if the store must not be used. `isOwn`: no transaction is open on the connection, so it may commit its own. */
export type UseCheck = (connection: Connection, isOwn: boolean) => Promise<void>;

/**
 * Returns the same store, which gives out no connection until a check has passed once. The check runs on the connection that was asked
 * for, so it needs no second one, and an outage fails it as it would fail the work. With many schemas, it reads the schema `inbox`.
 */
export function guardStore(store: Store | SchemaStores, check: UseCheck): Store | SchemaStores {
  const home = homeStore(store);
  let hasPassed = false;

  async function admit(connecting: Promise<DriverConnection>): Promise<DriverConnection> {
    const connection = await connecting;
    try {
      if (!hasPassed)
        await check(
          connectionOver(home, (text, values) => connection.query(text, values)),
          true,
        );
    } catch (error) {
      connection.release();
      throw (await home.lossBehind?.(error)) ?? error;
    }
    hasPassed = true;
    return connection;
  }

  const admission: Admission = {
    own: (connecting) => (hasPassed ? connecting : admit(connecting)),
    joined: async (query) => (hasPassed ? undefined : check(connectionOver(home, query), false)),
  };
  const all = new WeakMap<Store, Store>();
  const guarded = (one: Store): Store =>
    all.getOrInsertComputed(one, () => ({
      ...one,
      admission,
      connect: (timeoutMs) => admission.own(one.connect(timeoutMs)),
    }));
  if (!isSchemaStores(store)) return guarded(store);
  return { ...store, home: guarded(home), storeOf: (schema) => guarded(store.storeOf(schema)) };
}
