import { unlessThrown } from "../../errors.ts";
import { privateSlot } from "../../util/private-slot.ts";
import { isCompleteWrite } from "../../util/sql-text/statement-kind.ts";
import { hasMethods } from "../orm-kind.ts";
import { wordFor } from "../prisma/prisma-request.ts";
import { replaceInClass } from "./class-methods.ts";
import { followChain, queryOf, type Chain } from "./follow-chain.ts";
import { noteQuery, noteUse, type BuiltQuery } from "./unused-queries.ts";

/** What the promise of a model's method says about its call. */
interface Spec {
  readonly model?: string;
  readonly action?: string;
  readonly args?: { readonly where?: unknown; readonly data?: unknown; readonly select?: unknown };
}

const specOf = (promise: unknown): Spec | undefined =>
  (promise as { readonly spec?: Spec } | undefined)?.spec;

// `$transaction([…])` checks the tag of each query first. If one query fails, it never gets to the others.
const runsAfter = Symbol.toStringTag;

const modelWrite: Chain = {
  isBuilder: (result) => specOf(result) !== undefined && wordFor(String(specOf(result)!.action)) === "update",
  isWrite: () => true,
  runsAfter,
};

const rawWrite: Chain = { ...modelWrite, isBuilder: (result) => hasMethods(result, "requestTransaction") };

/** Follows what a method of a handler's `db`, or of one of its models, has returned. Only Prisma makes those anew for each transaction. */
export function followDbCall(method: string | symbol, [plan]: readonly unknown[], result: unknown): unknown {
  if (method !== "query") return followChain(result, modelWrite);
  const kind = (plan as { readonly ast?: { readonly kind?: string } } | undefined)?.ast?.kind;
  return /^(?:insert|update|delete)$/.test(kind ?? "") ? noteRows(result) : result;
}

/** `given`: a client of Prisma 5 to 8, or a transaction. */
export function followPrisma(given: object): void {
  if (!hasMethods(given, "$executeRaw")) return followPrisma8(given);
  const client = (given as { readonly _originalClient?: object })._originalClient ?? given;
  replaceInClass(client, ["$executeRaw", "$executeRawUnsafe"], (call, args) =>
    followChain(call(args), rawWrite),
  );
  replaceInClass(client, ["$queryRaw", "$queryRawUnsafe"], (call, args) =>
    followChain(call(args), { ...rawWrite, isWrite: () => isCompleteWrite(rawText(args[0])) }),
  );
  replaceInClass(client, ["_createPrismaPromise"], (call, args) => {
    const promise = followChain(call(args), modelWrite);
    noteRelation(promise);
    return promise;
  });
}

/** `first`: a text, the parts of a template, or a `Prisma.sql`. */
function rawText(first: unknown): string {
  if (Array.isArray(first)) return first.join("$1");
  return typeof first === "string" ? first : String((first as { readonly text?: string } | undefined)?.text);
}

/** The last write with each `where` or `data`. */
type LastWrites = WeakMap<object, Spec & { readonly query: BuiltQuery }>;

/** Each task has its own list, which ends with it. */
const writesOf = privateSlot<LastWrites>();

/** `account.update(…).transfers()` makes a second promise with the same arguments and a `select`. The first one is never awaited. */
function noteRelation(promise: unknown): void {
  const query = queryOf(promise);
  const spec = query && specOf(promise);
  const key = spec?.args?.where ?? spec?.args?.data;
  if (query === undefined || typeof key !== "object" || key === null) return;
  const lastWrites: LastWrites = writesOf.get(query.task) ?? new WeakMap();
  writesOf.set(query.task, lastWrites);
  const last = lastWrites.get(key);
  const isSame =
    last?.model === spec!.model && last?.action === spec!.action && last?.args?.data === spec!.args!.data;
  if (isSame && last?.args?.select !== spec!.args!.select) noteUse(last?.query);
  lastWrites.set(key, { ...spec, query });
}

type Namespaces<Value> = Readonly<Record<string, Value>>;

interface Prisma8 {
  readonly contract?: {
    readonly domain: { readonly namespaces: Namespaces<{ readonly models: Namespaces<Model> }> };
  };
  readonly orm?: Namespaces<Namespaces<object>>;
  readonly sql?: Namespaces<Namespaces<object>>;
}

interface Model {
  readonly storage: { readonly table: string };
}

const sqlBuilder: Chain = { isBuilder: (result) => hasMethods(result, "build"), isWrite: () => true };

/** Prisma 8 sends its other writes at once. Only the contract lists the models, and any of them leads to the classes. */
function followPrisma8({ contract, orm, sql }: Prisma8): void {
  for (const [namespace, { models }] of Object.entries(contract?.domain?.namespaces ?? {})) {
    const [name, model] = Object.entries(models ?? {})[0] ?? [];
    if (name === undefined) continue;
    const collection = unlessThrown(() => orm![namespace]![name]);
    const table = unlessThrown(() => sql![namespace]![model!.storage.table]);
    replaceInClass(collection, ["createAll", "updateAll", "deleteAll"], (call, args) => noteRows(call(args)));
    replaceInClass(table, ["insert", "update", "delete"], (call, args) =>
      followChain(call(args), sqlBuilder),
    );
  }
}

/** Notes a write of Prisma 8 that is sent when someone asks for its rows. */
function noteRows(result: unknown): unknown {
  const rows = Object(result) as { readonly consumedBy?: unknown };
  if ("consumedBy" in rows) noteQuery(() => rows.consumedBy === undefined);
  return result;
}
