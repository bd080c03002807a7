import { query, withDriverConnection, type StoreCore, type StoreFacts } from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import { storedBody, type BodyRow } from "../sealer.ts";
import { statement, type BuiltStatement } from "../statement.ts";
import { InboxStatement } from "../transaction/own-role.ts";

/** @deprecated Internal. A response to an HTTP request. */
export interface Answer {
  /** The method and target of the request, if its key is only valid for these. Otherwise empty. */
  readonly request: string;
  /** The HTTP status. */
  readonly status: number;
  /** Well-formed, without NUL. */
  readonly headers: Readonly<Record<string, string>>;
  /** The response's body. */
  readonly body: Uint8Array;
}

/** Two advisory locks of a running request, as decimal numbers: one for its key, one for its key and body. */
export interface RequestLocks {
  /** Names the lock that shows that a request with this key is running. */
  readonly running: string;
  /** Names the lock that shows which request that is. */
  readonly body: string;
}

/** By primary key. The first response stays: it is the one that the caller got. */
const keepSql = `
insert into inbox.response (digest, consumer, status, headers, body, payload_key_id)
values ($1::text::uuid, $2::text, $3::smallint, $4::text, $5::bytea, $6::text)
on conflict (digest) do nothing`;

/** By primary key. */
const findSql = `
select consumer, status, headers, encode(body, 'hex') as "payloadHex", payload_key_id as "keyId"
  from inbox.response
 where digest = $1::text::uuid and status > 0`;

/**
 * Shows until the transaction ends that a request is running (the second lock), and with which body (the first). Both belong
 * to the transaction, so they work through a transaction-mode pooler and end with a process that dies.
 */
const holdText =
  "select pg_advisory_xact_lock($1::text::bigint)::text, pg_advisory_xact_lock($2::text::bigint)::text";

/**
 * Whether a request with the same key and another body is running. The lock that says "running" is taken after the one that
 * names the body, and asked for before it, so that a request with the same body is never taken for another.
 */
const otherRunningSql = `
select not pg_try_advisory_xact_lock($2::text::bigint) as running,
       pg_try_advisory_xact_lock($1::text::bigint) as "otherBody"`;

interface ResponseRow extends BodyRow {
  readonly consumer: string;
  readonly status: number;
}

/** Stands among the headers, as in HTTP/2, so that all of a response is encrypted at once. */
const requestHeader = ":request";
const hashHeader = ":request-hash";

async function valuesOf(
  { sealer }: StoreFacts,
  consumer: string,
  digest: string,
  { request, status, headers, body }: Answer,
): Promise<readonly unknown[]> {
  const payload = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  // Release 0.13.0 would take the hash for another request, and tell its caller to use a new key. On null it fails with 503 instead.
  const line =
    request === "" ? { [requestHeader]: "" } : { [requestHeader]: null as never, [hashHeader]: request };
  const all = { ...line, ...headers };
  const stored = await sealer.seal({ consumer, digest }, { payload, headers: all });
  return [digest, consumer, status, stored.headers, stored.payload, stored.keyId];
}

/** The statement that keeps a response. It belongs in the transaction that applies the message. */
export const keepResponse = async (
  store: StoreFacts,
  consumer: string,
  digest: string,
  response: Answer,
): Promise<BuiltStatement> =>
  new InboxStatement(inSchema(keepSql, store.schema), await valuesOf(store, consumer, digest, response));

/** Keeps a response in a transaction of its own, unless there is one, and resolves with the one that is kept. */
export async function keepResponseNow(
  store: StoreCore,
  consumer: string,
  digest: string,
  response: Answer,
): Promise<Answer> {
  const values = await valuesOf(store, consumer, digest, response);
  await query(store, keepSql, values);
  return (await findResponse(store, digest)) ?? response;
}

export async function findResponse(store: StoreCore, digest: string): Promise<Answer | undefined> {
  const [row] = await query<ResponseRow>(store, findSql, [digest]);
  if (row === undefined) return undefined;
  const body = await store.sealer.open({ consumer: row.consumer, digest }, storedBody(row));
  const { [requestHeader]: line = "", [hashHeader]: request = line, ...headers } = body.headers;
  return { request, status: row.status, headers, body: body.payload ?? new Uint8Array() };
}

/** The statement that shows to other processes, while its transaction lasts, that a request is running. */
export const holdRequest = ({ body, running }: RequestLocks): BuiltStatement =>
  statement(holdText, [body, running]);

/** Whether a request with the same key and another body is running somewhere. */
export const isOtherRunning = (store: StoreCore, { body, running }: RequestLocks): Promise<boolean> =>
  withDriverConnection(store, async (connection) => {
    const { rows } = await connection.query<{ running: boolean; otherBody: boolean }>(otherRunningSql, [
      body,
      running,
    ]);
    return rows[0]?.running === true && rows[0].otherBody;
  });
