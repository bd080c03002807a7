import { invalidOption } from "../errors.ts";
import { isSchemaStores } from "./many-schemas/schema-stores.ts";
import type { Store } from "./store.ts";

/** Throws `invalid-option` unless the value is a store of one schema. */
export function checkStore(value: unknown): asserts value is Store {
  if (isSchemaStores(value))
    throw invalidOption('This works with one schema at a time. Give it postgres(pool, { schema: "NAME" }).');
  // A pool of pg has "connect", too.
  const { connect, driver } = (value ?? {}) as Partial<Store>;
  if (typeof connect === "function" && typeof driver === "object") return;
  throw invalidOption("store must be a store, such as postgres(pool).");
}
