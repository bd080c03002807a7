/** What Drizzle's `withReplicas` adds to a database. Older versions do not show `$replicas`. */
export interface WithReplicas<Database> {
  readonly $primary?: Database;
  readonly $replicas?: readonly Database[];
}

const readMethods = ["select", "selectDistinct", "selectDistinctOn", "$count", "with", "$with"];

/** Asks `usesPrimary` before each read that `withReplicas` would give to a replica. Does nothing for another database. */
export function chooseReader(db: WithReplicas<object>, usesPrimary: () => boolean): void {
  const primary = db.$primary;
  if (primary === undefined) return;
  const before = Object.defineProperties({}, Object.getOwnPropertyDescriptors(db));
  const reader = (): object => (usesPrimary() ? primary : before);
  for (const name of readMethods.filter((one) => one in db))
    Reflect.set(db, name, (...args: unknown[]) => {
      const chosen = reader();
      return Reflect.apply(Reflect.get(chosen, name) as () => unknown, chosen, args) as unknown;
    });
  Object.defineProperty(db, "query", {
    get: (): unknown => Reflect.get(reader(), "query"),
    configurable: true,
  });
}
