import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { installPackages } from "../support/install-packages.ts";

/** Resolves with the folder in which programs find Prisma 8. */
export const installPrisma8 = (): Promise<string> =>
  installPackages("prisma-8", { "@prisma/orm-postgres": "8.1.0" });

/** Code that declares the `contract` of the tests' tables. */
export const contractCode = (schema = "public"): string => `
  import { defineContract, postgres18, postgresDriver, rel } from "@prisma/orm-postgres/contract-builder";
  const namespace = "${schema}";
  const contract = defineContract(
    { requiredCapabilities: [...postgres18, ...postgresDriver], namespaces: [namespace] },
    ({ field, model, type }) => {
      const id = field.column(type.String()).id();
      const Transfer = model("Transfer", { namespace, fields: { id, account_id: field.column(type.String()) } }).sql({ table: "transfer" });
      const Account = model("Account", {
        namespace,
        fields: { id, balance: field.column(type.Int()) },
        relations: { transfers: rel.hasMany(Transfer, { by: "account_id" }) },
      }).sql({ table: "account" });
      const Order = model("Order", { namespace, fields: { id } }).sql({ table: "orders" });
      const Total = model("Total", { namespace, fields: { id, cents: field.column(type.BigInt()) } }).sql({ table: "total" });
      return { models: { Account, Transfer, Order, Total } };
    },
  );`;

interface Functions {
  raw(strings: TemplateStringsArray, ...values: unknown[]): { returns(codec: string): unknown };
}

interface Collection {
  where(filter: object): Collection;
  include(relation: string): Collection;
  all(): PromiseLike<{ id: string; transfers: { id: string }[] }[]>;
  create(row: object): Promise<unknown>;
  updateFirst(change: object): Promise<unknown>;
  deleteFirst(): Promise<unknown>;
  updateAndCount(change: (row: { balance: unknown }, tools: { fns: Functions }) => object): Promise<unknown>;
}

type Models = Readonly<Record<"Account" | "Total", Collection>>;

/** The part of a client or a transaction that tests use. Prisma's own types are there only once it is installed. */
export interface Prisma8 {
  readonly orm: Readonly<Record<string, Models>>;
  readonly raw: { sql(strings: readonly string[]): { affectedCount(): { build(): object } } };
  query(plan: object): PromiseLike<unknown[]>;
  transaction<T>(work: (tx: Prisma8) => PromiseLike<T>): Promise<T>;
}

export interface Prisma8Client extends Prisma8 {
  modelsOf(db: unknown): Models;
  /** Adds 1 to the balance of an account. */
  add(db: unknown, id: string): Promise<unknown>;
  close(): Promise<void>;
}

export const rawRows = (db: Prisma8, text: string): PromiseLike<unknown[]> =>
  db.query(db.raw.sql([text]).affectedCount().build());

/** A client for the tables in a schema. `options` are Prisma's, with `url` or `pg`. */
export async function prisma8Client(schema: string, options: object): Promise<Prisma8Client> {
  const { resolve } = createRequire(join(await installPrisma8(), "package.json"));
  const code = `${contractCode(schema)}
    import postgres from "@prisma/orm-postgres/runtime";
    export const open = (options) => postgres({ contract, log: { info() {}, warn() {}, error() {} }, ...options });`;
  const linked = code.replaceAll(/@prisma\/[^"]+/g, (name) => pathToFileURL(resolve(name)).href);
  const { open } = (await import(`data:text/javascript,${encodeURIComponent(linked)}`)) as {
    open: (options: object) => Prisma8Client;
  };
  const modelsOf = (db: unknown): Models => (db as Prisma8).orm[schema]!;
  const add: Prisma8Client["add"] = (db, id) =>
    modelsOf(db)
      .Account.where({ id })
      .updateAndCount((row, { fns }) => ({ balance: fns.raw`${row.balance} + 1`.returns("pg/int4@1") }));
  return Object.assign(open(options), { modelsOf, add });
}
