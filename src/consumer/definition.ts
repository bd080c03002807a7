import type { Around } from "../inbox/handlers/around.ts";
import type { InboxOptions } from "../inbox/options.ts";
import type { RunOptions } from "../inbox/run/run.ts";
import type { RedactionOptions } from "../operate/redact.ts";
import type { DbOf } from "../orm/db-of.ts";
import type { SchemaOf } from "../store/many-schemas/schema-stores.ts";
import type { ManySchemasOptions } from "../store/postgres.ts";
import type { Addressed, DestinationDefinition, Replacement } from "./destination-definition.ts";
import type { RouteDefinition } from "./route-definition.ts";
import type { Setup } from "./setup.ts";

/** The options that hold for all routes of a consumer. */
export interface ConsumerOptions
  extends
    Omit<InboxOptions, "store" | "consumer" | "payloadSchema" | "orm" | "around" | "transactions">,
    Pick<ManySchemasOptions, "schemas" | "payloadKeys" | "prepare">,
    RedactionOptions,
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

/** A definition whose routes may be missing. `Allowed`: the routes that each destination may name. */
export interface GivenDefinition<
  Pool extends PoolOption,
  Orm,
  Payloads,
  Bodies,
  HandlersOrm,
  Allowed extends Record<keyof Bodies, unknown> = Record<keyof Bodies, string>,
> extends ConsumerOptions {
  /**
   * Makes the pool at the first use: `(url) => new pg.Pool({ connectionString: url })`. The consumer ends it when it closes. Or give a
   * pool that your application has already. The consumer never ends that.
   *
   * @remarks
   * Two more connections, outside the pool, listen for new work and delete old ids. While a `pg` pool is full, up to four more briefly store
   * webhooks and look for problems. If connections stop answering, a few more may find out why.
   *
   * On a pool that you share with the inbox:
   * - Your type parsers and `DateStyle` apply to the statements of handlers. Your hooks also run for the inbox's connections outside the
   *   pool.
   * - A tracing library sees each statement, but the comments that it adds to the SQL do not reach PostgreSQL.
   * - With `pg` and no pooler, a lane keeps its connection between messages until other code waits for the pool. It releases the connection
   *   each time if the pool has `acquire` or `release` listeners, `maxUses`, or a replaced `connect`.
   * - If the pool hands out a client that is still busy, the inbox waits for it. If the client is inside a transaction, the inbox closes
   *   it.
   * - After `pg`'s `query_timeout`, the statement keeps running, so the inbox treats the connection as lost.
   * - With `pg`, the inbox prepares those of its own statements whose plan does not depend on a table's size.
   * - `pg.native` and wrapped clients of `pg` work, but more slowly.
   *
   * The inbox refuses a client of postgres.js that transforms column names, or has `fetch_types: false`. Version 3.4 of that driver has
   * faults of its own:
   * - If the server ends a connection during a statement, the connection's next query gets that error too.
   * - In your own `sql.begin`, a lost connection can throw an uncaught `TypeError`, and leave the pool one connection short. The inbox's
   *   transactions do not use `sql.begin`.
   */
  readonly pool: Pool;
  /**
   * Makes your ORM, for the handlers' `db`: `(pool) => drizzle(pool)`. Put it after `pool` and before `routes`. See
   * docs/advanced/drivers.md.
   * With `(pool) => pool`, `db` is a `pg` client, or a transaction as inside `sql.begin`.
   *
   * @remarks
   * A read through the global client needs a second connection, so a pool of one cannot serve it. If handlers hold the whole pool, the read
   * gets the next connection that becomes free. If all other handlers wait for connections or locks too, one is rolled back after two
   * seconds, and runs again without using an attempt. That also happens if no handler ends for ten seconds, or for half of
   * `handlerTimeoutMs`. From then on, the process leaves one connection free.
   *
   * The inbox removes payload values from error texts, so a copy of an ORM's `error.message` may lose its reason. Pass the error as the
   * `cause`.
   *
   * Some ORMs differ in a handler:
   * - Prisma: `handlerTimeoutMs` replaces its time limit for transactions. Rows from `tx.query` have the same types as rows from
   *   `$queryRaw`, so cast a column that Prisma does not support to `text`. Before version 7, `db` has no `$transaction`.
   * - Prisma 8: It sets `DateStyle` before each transaction and leaves it so, which does not affect other clients of PgBouncer. With `url`,
   *   the inbox cannot see the size of its pool, so a route does not grow beyond `lanes`.
   * - Drizzle: If its postgres.js client has `transform` or `fetch_types: false`, handlers run on the inbox's client, with a warning.
   * - Kysely: `inflightQueryAbortStrategy: "cancel query"` fails. `log` and `onCreateConnection` do not apply, so configure the pool instead.
   * - Knex: `executionPromise` stays pending after a rollback.
   * - Sequelize with `useCLS`: After a rollback or a timeout, the handler's later queries fail, except those of a second `Sequelize`.
   * - Drizzle, Knex, Kysely and postgres.js: A COPY stream is refused. Any other stream, or a cursor, reads all rows at once.
   * - In a shared transaction, MikroORM's subscribers of transaction events do not see the handlers' entity managers.
   * - postgres.js turns a `NULL` in a text array into text. An error in any ORM's after-commit hook is only logged.
   */
  readonly orm?: ((pool: NoInfer<PoolOf<Pool>>, setup: Setup) => Orm | Promise<Orm>) | undefined;
  /**
   * Wraps each call of a handler, inside its transaction. It can fail the message by throwing, but cannot replace the handler's result or
   * hide its error. See docs/advanced/drivers.md.
   */
  readonly around?: Around<DbOf<HandlersOrm>> | undefined;
  /** The routes, by name. A consumer with destinations may leave them out. */
  readonly routes?: RoutesOf<Payloads, HandlersOrm, Bodies>;
  /** Where effects go, by name. */
  readonly destinations?:
    { readonly [Name in keyof Bodies]: DestinationDefinition<Bodies[Name], Allowed[Name]> } | undefined;
}

/** Replaces parts of a definition, for example with the database of a test. */
export interface ConsumerChanges<Effects extends Addressed = Addressed> extends Partial<
  Omit<ConsumerOptions, "name">
> {
  /**
   * Replaces some destinations, as in `{ email: () => sent() }`. The others stay as they are, and still send for real. A replacement keeps
   * the options that it does not state, such as `validate`, `failureRoute` and `retry`, but not those inside `via`.
   */
  readonly destinations?:
    { readonly [One in Effects as One["destination"]]?: Replacement<One["json"]> } | undefined;
  /** The URL for the functions `pool` and `orm`, in place of `DATABASE_URL`. */
  readonly url?: string | undefined;
  /** A pool to use. The consumer never ends it. */
  readonly pool?: AnyPool | undefined;
  /** An ORM to use, in place of what the function `orm` makes. */
  readonly orm?: unknown;
  /** Wraps each call of a handler. */
  readonly around?: Around<never> | undefined;
}
