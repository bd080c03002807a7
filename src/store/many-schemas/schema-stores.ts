import { invalidOption, unlessThrown } from "../../errors.ts";
import { errorToStore } from "../../message/error-text.ts";
import type { Message } from "../../message/message.ts";
import { showValue } from "../../util/show-value.ts";
import type { Driver } from "../drivers/driver.ts";
import { quoteSchema } from "../schema/schema-name.ts";
import type { Store } from "../store.ts";
import { findSchemas } from "./find-schemas.ts";
import type { SilentSchemas } from "./silent-schemas.ts";

/** What tells the schema of a message. It is the same in every copy, so that each copy finds the id of the first one. */
export type SchemaSubject = Readonly<Pick<Message, "tenant" | "producer" | "id" | "key">>;

/** Returns the name of the schema that holds everything about a message. */
export type SchemaOf = (message: SchemaSubject) => string;

/** What `postgres(pool, { schema: (message) => … })` returns: a store for each schema, all through one pool. */
export interface SchemaStores {
  /** @deprecated Internal. */
  readonly driver: Driver;
  /** Holds what belongs to no other schema: messages that cannot be read, and those whose schema is missing or away. */
  readonly home: Store;
  /** @deprecated Internal. The option `schemas`. */
  readonly pattern: string;
  /** Names the schema of a message. Throws an error that says why it has none. It may not exist. */
  schemaOf(message: SchemaSubject): string;
  /** Takes only names of `schemaOf` and `list`. */
  storeOf(schema: string): Store;
  /** Whether the schema holds an inbox. Asks the database at most once a second, however many names are asked for. */
  has(schema: string): Promise<boolean>;
  /** All schemas that hold an inbox and fit the pattern, without `home`. */
  list(): Promise<readonly string[]>;
  /** @deprecated Internal. Those of `list` that are locked or on a worker that hangs, and get no connection until they answer. */
  silent(): readonly string[];
  /** @deprecated Internal. Whether a schema is one of them. */
  isSilent(schema: string): boolean;
}

export interface SchemaStoresParts {
  readonly driver: Driver;
  readonly schemaOf: SchemaOf;
  readonly pattern: string;
  readonly storeOf: (schema: string) => Store;
  readonly silent: SilentSchemas;
}

/** The name of the schema that `inbox migrate` creates. */
export const homeName = "inbox";
const freshMs = 1_000;

export function schemaStores(parts: SchemaStoresParts): SchemaStores {
  const { driver, schemaOf, pattern, storeOf, silent } = parts;
  if (typeof pattern !== "string" || !/^[a-z0-9_*,]{1,1000}$/i.test(pattern))
    throw invalidOption(
      `schemas must be names with * for any characters, such as tenant_*; got ${showValue(pattern)}.`,
    );
  const home = storeOf(homeName);
  /** A store checks its schema once. Messages can name any schema, so only stores of schemas that exist are kept. */
  const stores = new Map([[homeName, home]]);
  let known: ReadonlySet<string> = new Set();
  let askedAt = -Infinity;
  let asking: Promise<readonly string[]> | undefined;

  const ask = async (): Promise<readonly string[]> => {
    const names = (await findSchemas(driver, pattern)).filter((name) => name !== homeName);
    known = new Set(names);
    askedAt = performance.now();
    return names;
  };
  const list = (): Promise<readonly string[]> => (asking ??= ask().finally(() => (asking = undefined)));

  const schemaIfAny = (message: SchemaSubject): string | undefined =>
    unlessThrown(() => all.schemaOf(message));

  const all: SchemaStores = {
    driver,
    home,
    pattern,
    storeOf(schema) {
      const store = stores.get(schema) ?? { ...storeOf(schema), schemaFor: schemaIfAny };
      if (known.has(schema)) stores.set(schema, store);
      return store;
    },
    list,
    silent: () => silent.schemas().filter((schema) => known.has(schema)),
    isSilent: (schema) => known.has(schema) && silent.has(schema),
    async has(schema) {
      if (!known.has(schema) && performance.now() - askedAt > freshMs) await list();
      return known.has(schema);
    },
    schemaOf: (message) => chosenSchema(schemaOf, message),
  };
  return all;
}

/** Calls the user's function, and checks the name that it returns. */
export function chosenSchema(schemaOf: SchemaOf, { tenant, producer, id, key }: SchemaSubject): string {
  const name = nameOf(schemaOf, Object.freeze({ tenant, producer, id, key }));
  quoteSchema(name);
  if (name !== homeName) return name;
  throw invalidOption(
    `The schema "${homeName}" holds what belongs to no other schema. Choose another one for messages.`,
  );
}

function nameOf(schemaOf: SchemaOf, subject: SchemaSubject): string {
  try {
    return schemaOf(subject);
  } catch (error) {
    throw new Error(`The function "schema" failed: ${errorToStore(error)}`, { cause: error });
  }
}

/** Whether a store is one for many schemas. */
export const isSchemaStores = (store: unknown): store is SchemaStores =>
  typeof (store as Partial<SchemaStores> | null | undefined)?.schemaOf === "function";

/** The store itself, or that of the schema `inbox` if there are many. */
export const homeStore = (store: Store | SchemaStores): Store => (isSchemaStores(store) ? store.home : store);
