import type { OrmCalls } from "./orm-kind.ts";

/**
 * Watches the objects that are derived from an ORM, such as by Kysely's `withSchema`. They may be older than the inbox, so only their
 * class leads to them. A part that they share with the ORM tells them from the objects of other clients.
 */
class Families {
  readonly #prepared = new WeakSet<object>();
  readonly #calls = new WeakMap<object, readonly OrmCalls[]>();

  /** Tells `calls` about all objects with this shared part. */
  add(shared: object | undefined, calls: OrmCalls): void {
    if (shared !== undefined) this.#calls.set(shared, [...(this.#calls.get(shared) ?? []), calls]);
  }

  has(shared: object): boolean {
    return this.#calls.has(shared);
  }

  /** Reports a statement of an object with this shared part. Throws if a handler must not send it. */
  strays(shared: object | undefined, text: string, connection?: object): void {
    for (const calls of (shared && this.#calls.get(shared)) ?? []) calls.strays(text, connection);
  }

  /** Calls `before` ahead of a method. It may replace arguments. Does nothing the second time for an owner. */
  callBefore<Self>(owner: object, name: string, before: (self: Self, args: unknown[]) => void): void {
    const method: unknown = Reflect.get(owner, name);
    if (this.#prepared.has(owner) || typeof method !== "function") return;
    this.#prepared.add(owner);
    const value = function (this: Self, ...args: unknown[]): unknown {
      before(this, args);
      return Reflect.apply(method, this, args);
    };
    Object.defineProperty(owner, name, { value, configurable: true, writable: true });
  }
}

/** One for the process, as the classes of the ORMs are. */
export const families: Families = new Families();

/** Where the methods of an object's class are. */
export const classOf = (instance: object): object => Object.getPrototypeOf(instance) as object;
