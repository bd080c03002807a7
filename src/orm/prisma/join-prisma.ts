import { invalidOption } from "../../errors.ts";
import type { Task } from "../handler-task.ts";
import { markJoined } from "../joined-mark.ts";
import { hasMethods } from "../orm-kind.ts";
import { replaceMethod } from "../replace-method.ts";
import { inNestedTransaction } from "../joined/nested-transaction.ts";
import { routeCall } from "../joined/route-call.ts";
import { runInOrder } from "./prisma-nesting.ts";
import { statementOf, type Request } from "./prisma-request.ts";

interface Options {
  readonly isolationLevel?: string;
}

/** A client, an extended client or a transaction. These members are not public, but nothing else reaches a model that was taken earlier. */
interface Client {
  readonly _originalClient?: Client;
  readonly _engine: object;
  readonly _engineConfig?: { readonly transactionOptions?: Options };
  /** Gets each call before the extensions do. */
  _request(request: Omit<Request, "transaction"> & { readonly transaction?: object | undefined }): unknown;
  _createPrismaPromise(send: (transaction?: object) => Promise<void>): PromiseLike<unknown>;
}

/** Joins a client of Prisma in place, together with all clients that `$extends` makes of it. */
export function joinPrisma(given: Client): Client {
  const client = given._originalClient ?? given;
  if (!hasMethods(client, "_request", "_createPrismaPromise"))
    throw invalidOption("joined does not know this version of Prisma. Use the db that the handler gets.");
  if (!markJoined(client)) return given;
  replaceMethod(client, "_request", (call, args, self) => {
    const request = args[0] as Parameters<Client["_request"]>[0];
    if (request.transaction !== undefined) return call(args);
    // Prisma batches only calls with the same transaction, so a page's `findUnique` never travels with a handler's.
    const inHandler = (task: Task): unknown => {
      const { run } = task;
      // Prisma gives a nested write its own transaction, because it can fail halfway without an SQL error.
      if (task.transaction === undefined && isNestedWrite(request.args))
        return nest(task, self, [() => self._request(request), { isolationLevel: "ReadCommitted" }]);
      const transaction = (task.prismaTransaction ??= transactionOf(run.ormTransaction as Client));
      if (transaction === undefined) throw run.refuse("joined does not know this version of Prisma.");
      return self._request({ ...request, transaction });
    };
    return routeCall(
      client._engine,
      inHandler,
      (refuseWrite) => (refuseWrite?.(statementOf(request as Request)), call(args)),
    );
  });
  replaceMethod(client, "$transaction", (call, args, self) => {
    if (transactionOf(self) !== undefined) return call(args);
    return routeCall(
      client._engine,
      (task) => nest(task, self, args),
      (refuseWrite) => (refuseWrite?.(""), call(args)),
    );
  });
  return given;
}

const relationWrites =
  "create createMany connect connectOrCreate disconnect update updateMany upsert delete deleteMany".split(
    " ",
  );

/** A relation is `set` to objects that name rows. A column may be set to null, a date or a list of values. */
const namesRows = (set: unknown): boolean =>
  [set].flat().every((row) => typeof row === "object" && row !== null && !(row instanceof Date));

const writesRelation = (field: unknown): boolean =>
  namesRows(property(field, "set")) || relationWrites.some((name) => property(field, name) !== undefined);

/** Whether a call's arguments also write related rows. A JSON value may look the same, which only costs a savepoint. */
const isNestedWrite = (args: unknown): boolean =>
  ["data", "create", "update"].some((name) => {
    const fields = property(args, name);
    return typeof fields === "object" && fields !== null && Object.values(fields).some(writesRelation);
  });

const property = (value: unknown, name: string): unknown =>
  (value as Record<string, unknown> | null | undefined)?.[name];

/** Returns Prisma's description of the interactive transaction that a client is in, if any. */
function transactionOf(client: Client): object | undefined {
  let found: object | undefined;
  void client._createPrismaPromise((transaction) => Promise.resolve(void (found = transaction))).then();
  return found;
}

/** Runs both forms of `$transaction`. Before version 7, Prisma has no savepoints of its own. */
function nest(task: Task, client: Client, [work, options]: readonly unknown[]): Promise<unknown> {
  const level =
    (options as Options | undefined)?.isolationLevel ??
    client._engineConfig?.transactionOptions?.isolationLevel;
  const mode = level === undefined ? "" : `isolation level ${level.replace(/\B[A-Z]/g, " $&")}`;
  // Libraries, and the outbox, know a transaction by its lack of `$connect`.
  const tx = new Proxy(client, {
    get: (target, name): unknown => (name === "$connect" ? undefined : Reflect.get(target, name)),
  });
  return inNestedTransaction(task, mode, () =>
    Array.isArray(work) ? runInOrder(work) : (work as (tx: Client) => unknown)(tx),
  );
}
