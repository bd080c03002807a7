import { ignore } from "../errors.ts";
import { currentLoan, withLoan } from "./handler-scope.ts";
import type { Lender } from "./orm-kind.ts";

/** What `new PrismaPg(…)` returns. */
export interface AdapterFactory {
  readonly adapterName?: string;
  readonly externalPool?: object | null;
  connect(): Promise<Adapter>;
}

interface Adapter {
  /** A pool of `pg`. */
  readonly client?: object;
  startTransaction(this: Adapter, isolation?: string): Promise<unknown>;
  dispose(): Promise<void>;
}

const prepared: unique symbol = Symbol("takes connections of the inbox");

interface FactoryClass {
  new (config: object): AdapterFactory;
  [prepared]?: Promise<void>;
}

/**
 * Makes the transaction that `start` opens take its client from `lender`. With another adapter than that for `pg`, or if Prisma calls it
 * from its native engine, the lender is not asked, and Prisma takes a connection itself.
 */
export async function lending<T>(
  factory: AdapterFactory | undefined,
  lender: Lender,
  start: () => Promise<T>,
): Promise<T> {
  if (factory?.adapterName !== "@prisma/adapter-pg") return start();
  const Factory = factory.constructor as FactoryClass;
  // A wrapper of the factory may take other arguments. Then Prisma takes its connections itself.
  await (Factory[prepared] ??= prepare(Factory).catch(ignore));
  return withLoan({ lender }, start);
}

/** Prisma hides its adapter, so a spare one leads to their class. It opens no connection. */
async function prepare(Factory: FactoryClass): Promise<void> {
  const spare = await new Factory({}).connect();
  const methods = Object.getPrototypeOf(spare) as Adapter;
  await spare.dispose();
  const { startTransaction } = methods;
  methods.startTransaction = function (isolation) {
    const loan = currentLoan();
    if (loan?.lender === undefined || this.client === undefined)
      return startTransaction.call(this, isolation);
    const client = loan.lender(this.client, isolation);
    loan.lender = undefined;
    const pool = { connect: () => Promise.resolve(client) };
    return startTransaction.call(Object.create(this, { client: { value: pool } }) as Adapter);
  };
}
