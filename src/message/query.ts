/**
 * Runs one statement in the consumer's database, and commits it. It takes a text and its values, or a statement of `sql`. Its connection
 * is not one of the pool's, so it neither waits for handlers nor takes their connections.
 *
 * @remarks
 * A route or a destination runs two queries at a time, and a consumer four. Their connections have the pool's settings, open when they
 * are needed, and close after ten idle seconds. A query fails if it waits five seconds for a connection, if it runs for five seconds, or
 * if 1,000 others of its route or destination are waiting.
 *
 * If a query fails, a request never gets 401 and an effect is never discarded, even if your function catches the error: the request gets
 * 503, and the effect is tried again. The exception is a value that does not fit its type (SQLSTATE class 22), such as a token that is
 * not a UUID. The error has the SQLSTATE as its `code`, and never quotes a value.
 *
 * With a schema for each tenant, a query has the pool's own search path, so name the schema of a tenant's table.
 */
export type Query = <Row = Record<string, unknown>>(
  statement: string | { readonly text: string; readonly values?: readonly unknown[] | undefined },
  values?: readonly unknown[],
) => Promise<{ readonly rows: Row[]; readonly rowCount: number | null; readonly command: string }>;
