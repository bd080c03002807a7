import { noteQuery, noteUse, type BuiltQuery } from "./unused-queries.ts";

/** How to tell about the builders of one ORM. */
export interface Chain {
  /** Whether the result of a builder's method is the next builder. */
  readonly isBuilder: (result: object) => boolean;
  readonly isWrite: (builder: never) => boolean;
  /** A property that only someone who runs the builder reads. */
  readonly runsAfter?: symbol;
}

/** A followed builder has its query under this key. */
const queryKey = Symbol("query");

export const queryOf = (builder: unknown): BuiltQuery | undefined =>
  (builder as { readonly [queryKey]?: BuiltQuery } | undefined)?.[queryKey];

/**
 * In a handler, returns a stand-in for a builder. The builder counts as used once a method has returned anything but the builder itself:
 * a promise, its SQL, or the next builder, which is then followed in turn. So no list of an ORM's methods is needed.
 */
export function followChain(builder: unknown, chain: Chain): unknown {
  if (typeof builder !== "object" || builder === null || !chain.isBuilder(builder)) return builder;
  // A proxy cannot replace the methods of a frozen object.
  if (queryOf(builder) !== undefined || Object.isFrozen(builder)) return builder;
  const query = noteQuery(() => chain.isWrite(builder as never));
  return query === undefined ? builder : new Proxy(builder, new Follower(query, chain));
}

class Follower implements ProxyHandler<object> {
  readonly #query: BuiltQuery;
  readonly #chain: Chain;

  constructor(query: BuiltQuery, chain: Chain) {
    this.#query = query;
    this.#chain = chain;
  }

  get(builder: object, name: string | symbol, standIn: object): unknown {
    const query = this.#query;
    if (name === queryKey) return query;
    if (name === this.#chain.runsAfter) noteUse(query);
    const value: unknown = (builder as Record<string | symbol, unknown>)[name];
    if (typeof value !== "function" || name === "constructor") return value;
    return (...args: unknown[]): unknown => {
      // First, because the handler may catch an error of this call.
      const wasUnused = noteUse(query);
      const result: unknown = Reflect.apply(value, builder, args);
      if (result !== builder) return followChain(result, this.#chain);
      if (wasUnused) query.unused.add(query);
      return standIn;
    };
  }
}
