import { codeOf } from "../../errors.ts";
import { replaceMethod } from "../../orm/replace-method.ts";
import { endsTheSession } from "./pending.ts";
import type { PostgresJsLike } from "./postgres-js-client.ts";

interface Query {
  /** Only the driver's own queries have none. */
  readonly canceller?: unknown;
  readonly strings: readonly string[];
  reject: (error: object) => void;
}

const guarded = Symbol.for("transactional-inbox.connecting");

/**
 * On a new connection, `postgres` 3.4 reads the array types, and may ask whether the server is a standby. Nobody can catch the errors of
 * those two queries, so a connection that is lost just then would end the process (https://github.com/porsager/postgres/issues/1192).
 * This leaves them unanswered instead. The query that waits for the connection still gets the error, and the next connection asks again.
 */
export function surviveLossWhileConnecting(sql: PostgresJsLike): void {
  const queries = Object.getPrototypeOf(sql.unsafe("")) as Query;
  if (guarded in queries) return;
  Object.defineProperty(queries, guarded, { value: true });
  replaceMethod(queries, "handle", (call, args, query) => {
    if (!query.canceller && /b\.typarray|pg_is_in_recovery/.test(query.strings[0]!)) {
      const { reject } = query;
      query.reject = (error) =>
        "severity" in error && !endsTheSession(codeOf(error)) ? reject(error) : undefined;
    }
    return call(args);
  });
}
