import type { OutsideStatement } from "../../orm/handler-task.ts";
import type { Driver } from "../../store/drivers/driver.ts";

/** Tells whether a pool or a client leads to the inbox's database. Addresses cannot: a pooler, a proxy or an alias changes them. */
export class SameDatabase {
  readonly #driver: Driver;
  readonly #known = new WeakMap<object, boolean>();

  constructor(driver: Driver) {
    this.#driver = driver;
    if (driver.pool !== undefined) this.#known.set(driver.pool, true);
  }

  isKnownOther(sender: object | undefined): boolean {
    return sender !== undefined && this.#known.get(sender) === false;
  }

  /** Never rejects. A statement without `ask` comes from the consumer's own ORM. */
  isSame({ sender, ask, alwaysAsks }: OutsideStatement): true | Promise<boolean> {
    if (sender === undefined || ask === undefined) return true;
    if (this.#known.get(sender) === true && alwaysAsks !== true) return true;
    return this.#compare(ask).then(
      (isSame) => (this.#known.set(sender, isSame), isSame),
      // The write will most likely fail too, and its own error says more than a refusal.
      () => this.#known.get(sender) === true,
    );
  }

  /** The name comes first, because a server that only speaks PostgreSQL's protocol may lack the second function. */
  async #compare(ask: NonNullable<OutsideStatement["ask"]>): Promise<boolean> {
    const valueOf = async (sql: string): Promise<string> => String(Object.values((await ask(sql))!)[0]);
    const own = this.#driver.database?.();
    if ((await valueOf("select current_database()::text")) !== own?.name) return false;
    return (await valueOf("select extract(epoch from pg_postmaster_start_time())::text")) === own.server;
  }
}
