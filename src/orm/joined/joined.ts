import { invalidOption } from "../../errors.ts";
import { followHandlers } from "../handler-scope.ts";
import { hasMethods } from "../orm-kind.ts";
import { joinPrisma } from "../prisma/join-prisma.ts";
import { joinDrizzle } from "./join-drizzle.ts";
import { joinKnex } from "./join-knex.ts";
import { joinKysely } from "./join-kysely.ts";
import { joinPostgresJs } from "./join-postgres-js.ts";

/** The methods by which a client is recognized, and the function that joins it or the advice for it. The first match counts. */
const clients: readonly (readonly [
  methods: readonly string[],
  join: string | ((client: never) => object),
])[] = [
  [["$connect", "$queryRawUnsafe"], joinPrisma],
  [
    ["getQueryInterface"],
    "Sequelize joins a handler's transaction by itself after Sequelize.useCLS(namespace).",
  ],
  [["createQueryRunner"], "With TypeORM, give the consumer around: typeormRepositories(dataSource)."],
  [["getMetadata", "isConnected"], "MikroORM's global orm.em joins a handler's transaction by itself."],
  [["rollback"], "Give it the client, and not a transaction."],
  [["select", "execute", "transaction"], joinDrizzle],
  [["selectFrom", "getExecutor"], joinKysely],
  [["raw", "withUserParams"], joinKnex],
  [["unsafe", "reserve", "typed"], joinPostgresJs],
];

const otherwise = "With another client, use the db or the tx that the handler gets.";

/**
 * Makes your application's client of Prisma, Drizzle, Kysely, Knex or postgres.js use the transaction of the handler that calls it.
 * Outside a handler, the client works as before. Export the result, and give it to the consumer as `orm`. Throws `invalid-option` for
 * another client.
 * It changes the client and returns it. Only with postgres.js does it return a new client, and leave the original as it is.
 *
 * @remarks
 * These parts of a client join too:
 * - Prisma: its models, every client that `$extends` makes of it, and both forms of `$transaction`.
 * - Drizzle: its builders, prepared statements and `$client`. With `joined(withReplicas(…))`, a handler's reads go to its transaction.
 * - Kysely: its builders, and the results of `withSchema` and `withPlugin`.
 * - Knex: its builders, and the results of `withUserParams`.
 * - postgres.js: fragments, `unsafe`, `file` and `begin`. A handler cannot call `reserve`.
 *
 * With Prisma 8 and `pg`, use the handler's `db` or `tx`.
 *
 * The rollback of a nested transaction also undoes what its callback has written through the global client. A joined client that is not the
 * consumer's `orm` fails the message even if you catch the error. The work of `processInTransaction` cannot use a joined client or the
 * imported `afterCommit`, because the transaction is yours.
 *
 * Each route with a joined client needs a connection of its own. With a pool of two and two such routes, a page can wait for a handler.
 *
 * The inbox relies on some private members of each client. If your version lacks one, or a wrapper hides its reads from the inbox, the
 * consumer logs a warning when it starts.
 */
export function joined<Client extends object>(client: Client): Client {
  const join = clients.find(([methods]) => hasMethods(client, ...methods))?.[1] ?? otherwise;
  if (typeof join === "string")
    throw invalidOption(
      `joined takes a client of Prisma 5 to 7, Drizzle, Kysely, Knex or postgres.js. ${join} See docs/advanced/drivers.md.`,
    );
  followHandlers();
  return join(client as never) as Client;
}
