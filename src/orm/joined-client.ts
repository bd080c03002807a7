import { isJoined } from "./joined-mark.ts";
import { kindOf } from "./orm.ts";

type Work<Result> = (tx: unknown) => Promise<Result>;

/** The members of all clients that `joined` takes. Each has only some of them. */
interface Client<Result> {
  readonly _originalClient?: object;
  readonly client?: object;
  getExecutor?(): object;
  begin?(work: Work<Result>): Promise<Result>;
  $transaction?(work: Work<Result>): Promise<Result>;
  transaction(work?: Work<Result>): Promise<Result> & { execute(work: Work<Result>): Promise<Result> };
}

/** Whether a value is an application's joined client, and not one of its transactions. */
export function isJoinedClient(given: unknown): boolean {
  const client = given as Client<unknown>;
  const kind = kindOf(given);
  if (kind === undefined) return typeof given === "function" && isJoined(given) && "end" in given;
  if (!kind.isOrm(client)) return false;
  const inner = {
    Prisma: () => client._originalClient,
    Knex: () => client.client,
    Kysely: () => client.getExecutor?.(),
  }[kind.name];
  return isJoined(given) || isJoined(inner?.());
}

/** Runs work in a transaction of a joined client. In a handler, that is a savepoint. */
export function inTransactionOf<Result>(given: unknown, work: Work<Result>): Promise<Result> {
  const client = given as Client<Result>;
  const name = kindOf(given)?.name;
  if (name === undefined) return client.begin!(work);
  if (name === "Prisma") return client.$transaction!(work);
  return name === "Kysely" ? client.transaction().execute(work) : client.transaction(work);
}
