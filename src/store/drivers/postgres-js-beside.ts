import { ignore } from "../../errors.ts";
import { importPackage } from "../../util/import-package.ts";
import { isVersion4 } from "./postgres-js-4.ts";
import type { PostgresJsLike } from "./postgres-js-client.ts";

type Client = PostgresJsLike & { end(options: { readonly timeout: number }): Promise<void> };

/**
 * Makes a client of one connection with the settings of another client, as `postgres` does for its own `listen`. A client does not lead
 * to the function that has made it. So this resolves with `undefined` if the package is missing, as in a bundle, or has another major version.
 */
export async function postgresJsBeside(
  sql: PostgresJsLike,
): Promise<{ readonly sql: PostgresJsLike; close(): Promise<void> } | undefined> {
  try {
    const module = await importPackage<{ default: (options: object) => Client }>("postgres");
    const { options } = sql;
    const shared = { ...options.shared, retries: 0 };
    const own = module.default({ ...options, max: 1, min: 0, no_subscribe: true, parameters: {}, shared });
    const close = (): Promise<void> => own.end({ timeout: 1 }).catch(ignore);
    return isVersion4(own) === isVersion4(sql) ? { sql: own, close } : void close();
  } catch {
    return undefined;
  }
}
