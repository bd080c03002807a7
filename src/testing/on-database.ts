import type { Pool } from "pg";
import { makesPool } from "../consumer/check-definition.ts";
import { definitionOf, type Consumer } from "../consumer/define-consumer.ts";
import type { AnyPool } from "../consumer/definition.ts";
import { Closers } from "../consumer/setup.ts";
import { ignore, InboxError, invalidOption } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import { isJoinedClient } from "../orm/joined-client.ts";
import { isJoined } from "../orm/joined-mark.ts";
import { kindOf } from "../orm/orm.ts";
import { shapeOf } from "../store/drivers/shapes.ts";
import { importPackage } from "../util/import-package.ts";
import { within } from "../util/within.ts";
import { movePrisma } from "./move-prisma.ts";

/** A declared consumer on the database of a test. Its pool and its ORM stay open until `close`. */
export interface OnDatabase<Name extends string = string> {
  readonly consumer: Consumer<Name>;
  /** It leads to that database, also where the consumer keeps its global client. */
  readonly pool: AnyPool;
  readonly close: () => Promise<unknown>;
}

const anyTestDatabase = "inbox_(test|certify)_[0-9]{10}_.*";

const pointAdvice =
  "Give its client kit.url before you import it. For inbox certify, the client must read DATABASE_URL.";
const ormAdvice = "Its function orm must use the pool or the URL that it gets: (pool, { url }) => ….";

/**
 * Moves a consumer to the database at `url`, and proves that it is there. `spare` replaces a fixed pool of `pg`. Rejects with `invalid-option`.
 * Each case of a certification has its own database, so a joined client may point to any test database. Only calls outside a handler's
 * transaction go there.
 */
export async function onDatabase<Name extends string>(
  given: Consumer<Name>,
  { url, spare, isCase }: { readonly url: string; readonly spare: Pool; readonly isCase?: true },
): Promise<OnDatabase<Name>> {
  const { name, pool: makePool, orm: makeOrm } = definitionOf(given);
  const closers = new Closers();
  // A handler that never ends may keep a connection.
  const close = (): Promise<unknown> => within(closers.close().catch(ignore), 2_000);
  const here = new URL(url).pathname.slice(1);
  const pointedAt = isCase ? anyTestDatabase : here;
  const prove = (client: unknown, advice: string, database = here): Promise<unknown> =>
    reaches(client, database).catch((cause: unknown) => {
      throw new InboxError("invalid-option", strayText(name, advice), { cause });
    });
  try {
    let pool: AnyPool = spare;
    if (makesPool(makePool)) {
      pool = await makePool(url);
      closers.add(() => pool.end());
      if (shapeOf(pool) === "pg pool") (pool as Pool).on("error", ignore);
      await prove(
        pool,
        "Its function pool must use the URL that it gets: (url) => new pg.Pool({ connectionString: url }).",
      );
    } else if (shapeOf(makePool) !== "pg pool") {
      // An application's client is fixed, and the test has pointed it at its database.
      if (!isJoined(makePool) && !(isCase && (await isOn(makePool, pointedAt))))
        throw invalidOption(
          `The consumer ${showValue(name)} has a fixed client of postgres.js, so a test would change your own database. Make pool a function: (url) => postgres(url).`,
        );
      await prove((pool = makePool), pointAdvice, pointedAt);
    } else (makePool as Pool).on("error", ignore);
    const orm = await makeOrm?.(pool as never, { url, onClose: closers.add });
    const isGlobal = isCase && isJoinedClient(orm) && !(await isOn(orm, here));
    // The next case needs a global client too.
    if (isJoinedClient(orm)) outlastDatabase(orm, isGlobal ? new Closers() : closers, makesPool(makePool));
    if (orm !== undefined)
      await prove(orm, isJoinedClient(orm) ? pointAdvice : ormAdvice, isGlobal ? pointedAt : here);
    if (isGlobal && kindOf(orm)?.name === "Prisma") {
      movePrisma(orm as object, url, closers);
      await prove(orm, "Certify one route of a Prisma client at a time.");
    }
    const consumer = given.with({ url, pool, orm });
    if (isCase && pool === makePool && pool !== spare) {
      pool = (await importPackage<{ default: (url: string) => AnyPool }>("postgres")).default(url);
      closers.add(() => pool.end());
    }
    if (isGlobal) convertAlike(pool, orm);
    closers.add(() => consumer.close());
    return { consumer, pool, close };
  } catch (error) {
    await close();
    throw error;
  }
}

const strayText = (name: string, advice: string): string =>
  `The consumer ${showValue(name)} does not reach the database of the test, and could change your own. ${advice}`;

/** Rejects if a joined client leads to the application's own database. `pool` and `url` lead to an empty one, where the function `orm` may fail. */
export async function refuseStrayClient(given: Consumer, pool: Pool, url: string): Promise<void> {
  const { name, pool: own, orm: makeOrm } = definitionOf(given);
  const closers = new Closers();
  try {
    const orm = await Promise.try(() => makeOrm?.(pool as never, { url, onClose: closers.add })).catch(
      ignore,
    );
    for (const client of [own, orm].filter(isJoinedClient))
      if ((await isOn(client, ".*")) && !(await isOn(client, anyTestDatabase)))
        throw invalidOption(strayText(name, pointAdvice));
  } finally {
    await within(
      closers
        .close()
        .then(() => pool.end())
        .catch(ignore),
      2_000,
    );
  }
}

/** The application's own client is still connected when the database is dropped. The test may end it later, and `pg` allows that only once. */
function outlastDatabase(orm: unknown, closers: Closers, hasOwnPool: boolean): void {
  const { $client: pool, destroy } = orm as { $client?: unknown; destroy?: () => Promise<void> };
  if (pool !== undefined && shapeOf(pool) === "pg pool") (pool as Pool).on("error", ignore);
  // The pool of Knex would keep the process alive, and Kysely does not show its pool.
  const name = kindOf(orm)?.name;
  if (name === "Knex" || (name === "Kysely" && hasOwnPool)) closers.add(() => destroy!.call(orm));
}

/** Drizzle changes how its client of postgres.js converts times and JSON. In a case, its statements run on `pool`. */
function convertAlike(pool: unknown, orm: unknown): void {
  type Sql = { readonly options?: Record<"parsers" | "serializers", object | undefined> };
  const { $client: own } = orm as { readonly $client?: Sql };
  for (const name of ["parsers", "serializers"] as const)
    Object.assign((pool as Sql).options?.[name] ?? {}, own?.options?.[name]);
}

const isOn = (client: unknown, database: string): Promise<boolean> =>
  reaches(client, database).then(
    () => true,
    () => false,
  );

/** Rejects unless a pool or an ORM is connected to a database whose name matches this pattern. The statement fails elsewhere, because each client returns rows in its own way. */
async function reaches(client: unknown, database: string): Promise<unknown> {
  const text = `select 1 / (current_database() ~ '^${database}$')::int as reached`;
  const ask = async (connection: unknown): Promise<void> =>
    void (await (typeof connection === "function"
      ? (connection as unknown as { unsafe(text: string): Promise<unknown> }).unsafe(text)
      : (connection as Pool).query(text, [])));
  const kind = kindOf(client);
  if (kind === undefined) return ask(client);
  const connecting = { connectTimeoutMs: 30_000, shared: false };
  return kind.transaction(client as object, (db) => ask(kind.connectionOf(db)), connecting);
}
