import type { Around } from "../inbox/handlers/around.ts";
import type { InboxOptions } from "../inbox/options.ts";
import type { RunOptions } from "../inbox/run/run.ts";
import type { DbOf } from "../orm/db-of.ts";
import type { SchemaOf } from "../store/many-schemas/schema-stores.ts";
import type { ManySchemasOptions } from "../store/postgres.ts";
import type { DestinationDefinition } from "./destination-definition.ts";
import type { RouteDefinition } from "./route-definition.ts";
import type { Setup } from "./setup.ts";

/** The options that hold for all routes of a consumer. */
export interface ConsumerOptions
  extends
    Omit<InboxOptions, "store" | "consumer" | "payloadSchema" | "orm" | "around" | "transactions">,
    Pick<ManySchemasOptions, "schemas" | "payloadKeys" | "prepare">,
    Pick<RunOptions, "stopTimeoutMs" | "workerLeaseMs" | "stalledAfterMs" | "listen"> {
  /** The consumer's name, 1 to 128 bytes. It is part of every id's key: if it changes, old messages are new again. */
  readonly name: string;
  /** The schema of the inbox's tables, or a function that returns the schema of a message. See docs/advanced/many-schemas.md. Default `inbox`. */
  readonly schema?: string | SchemaOf | undefined;
}

/** A Pool of `pg`, or the client of `postgres`. */
export interface AnyPool {
  /** Closes its connections. */
  end(): unknown;
}

/** A pool, or a function that makes one. */
export type PoolOption = AnyPool | ((url: string) => AnyPool | Promise<AnyPool>);

/** `never` while the pool's type is not known yet, so that any function `orm` fits. */
type PoolOf<Given> = PoolOption extends Given
  ? never
  : Given extends AnyPool
    ? Given
    : Given extends (url: string) => infer Made
      ? Awaited<Made>
      : never;

/** The routes of a consumer, by name. */
type RoutesOf<Payloads, Orm, Bodies> = {
  readonly [Name in keyof Payloads]: RouteDefinition<Payloads[Name], Orm, Bodies>;
};

/** What `defineConsumer` takes. Its type parameters are inferred. */
export interface ConsumerDefinition<
  Pool extends PoolOption = PoolOption,
  Orm = unknown,
  Payloads = Record<string, unknown>,
  Bodies = Record<string, unknown>,
  HandlersOrm = Orm,
> extends GivenDefinition<Pool, Orm, Payloads, Bodies, HandlersOrm> {
  /**
   * The routes, by name. A stored message carries its route's name, and reaches only that route's handler. The name is not part of its id.
   * A consumer with destinations may leave them out.
   */
  readonly routes: RoutesOf<Payloads, HandlersOrm, Bodies>;
}

/** A definition whose routes may be missing. */
export interface GivenDefinition<
  Pool extends PoolOption,
  Orm,
  Payloads,
  Bodies,
  HandlersOrm,
> extends ConsumerOptions {
  /**
   * Makes the pool at the first use: `(url) => new pg.Pool({ connectionString: url })`. The consumer ends it when it closes. Or give a
   * pool that your application has already. The consumer never ends that.
   */
  readonly pool: Pool;
  /** Makes your ORM, for the handlers' `db`: `(pool) => drizzle(pool)`. Put it after `pool` and before `routes`. See docs/advanced/drivers.md. */
  readonly orm?: ((pool: NoInfer<PoolOf<Pool>>, setup: Setup) => Orm | Promise<Orm>) | undefined;
  /** Wraps each call of a handler, inside its transaction. See docs/handlers.md. */
  readonly around?: Around<DbOf<HandlersOrm>> | undefined;
  /** The routes, by name. A consumer with destinations may leave them out. */
  readonly routes?: RoutesOf<Payloads, HandlersOrm, Bodies>;
  /** Where effects go, by name. */
  readonly destinations?:
    { readonly [Name in keyof Bodies]: DestinationDefinition<Bodies[Name]> } | undefined;
}

/** Replaces parts of a definition, for example with the database of a test. */
export interface ConsumerChanges extends Partial<Omit<ConsumerOptions, "name">> {
  /** The URL for the functions `pool` and `orm`, in place of `DATABASE_URL`. */
  readonly url?: string | undefined;
  /** A pool to use. The consumer never ends it. */
  readonly pool?: AnyPool | undefined;
  /** An ORM to use, in place of what the function `orm` makes. */
  readonly orm?: unknown;
  /** Wraps each call of a handler. */
  readonly around?: Around<never> | undefined;
}
