/** What Drizzle's `withReplicas` adds to a database. Older versions do not show `$replicas`. */
export interface WithReplicas<Database> {
  readonly $primary?: Database;
  readonly $replicas?: readonly Database[];
}

const readMethods = ["select", "selectDistinct", "selectDistinctOn", "$count", "with", "$with"];

const chooses = Symbol.for("transactional-inbox.chooses-reader");

/** Asks `usesPrimary` before each read that `withReplicas` would give to a replica. Does nothing for another database. */
export function chooseReader(db: WithReplicas<object>, usesPrimary: () => boolean): void {
  const primary = db.$primary;
  if (primary === undefined) return;
  const before = Object.defineProperties({}, Object.getOwnPropertyDescriptors(db));
  Object.setPrototypeOf(before, Object.getPrototypeOf(db) as object | null);
  const reader = (): object => (usesPrimary() ? primary : before);
  for (const name of readMethods.filter((one) => one in db)) {
    const read = (...args: unknown[]): unknown => {
      const chosen = reader();
      return Reflect.apply(Reflect.get(chosen, name) as () => unknown, chosen, args);
    };
    // An application's own wrapper may have getters, which cannot be assigned.
    Reflect.defineProperty(db, name, { value: Object.assign(read, { [chooses]: true }), writable: true });
  }
  Reflect.defineProperty(db, "query", {
    get: (): unknown => Reflect.get(reader(), "query"),
    configurable: true,
  });
}

/** Whether a wrapper may send a handler's reads to a database that the inbox cannot reach. */
export function hidesReads(db: WithReplicas<object> & { readonly _: { readonly session: object } }): boolean {
  const { select } = db as { select?: () => { readonly session?: object } };
  if (db.$primary !== undefined) return !(chooses in Object(select));
  return (select?.call(db).session ?? db._.session) !== db._.session;
}
