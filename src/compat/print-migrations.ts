import { migrationScript } from "../store/schema/script.ts";

/**
 * Resolves with the whole schema as one SQL script, for another migration tool. It skips steps that are installed. Without
 * `await`, which is deprecated, the result has the methods of a string and works as a query of `pg`.
 *
 * @remarks
 * `inbox migrate --help` says how long the script waits for its locks, and what stays locked until your tool commits.
 */
export function printMigrations(
  options: Parameters<typeof migrationScript>[0] = {},
): Promise<string> & string {
  let text: string;
  try {
    text = migrationScript(options);
  } catch (error) {
    return Promise.reject(error instanceof Error ? error : new Error(String(error))) as Promise<string> &
      string;
  }
  const members = Object.getOwnPropertyNames(String.prototype)
    .filter((name) => name !== "constructor")
    .map((name) => {
      const member: unknown = Reflect.get(Object(text) as object, name);
      return [name, typeof member === "function" ? (member.bind(text) as unknown) : member] as const;
    });
  const printed = { text, toJSON: () => text, [Symbol.for("nodejs.util.inspect.custom")]: () => text };
  return Object.assign(
    Promise.resolve(text),
    Object.fromEntries(members),
    printed,
  ) as Promise<string> as Promise<string> & string;
}
