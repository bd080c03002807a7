import { hash } from "node:crypto";
import type pg from "pg";
import { InboxError } from "../../../src/errors.ts";
import { computeFingerprint } from "../../../src/message/fingerprint.ts";
import { identityDigest } from "../../../src/message/identity.ts";
import { createAdmin } from "../../../src/operate/admin.ts";
import type { Admin } from "../../../src/operate/admin-types.ts";
import { postgres, type PostgresOptions } from "../../../src/store/postgres.ts";
import { listQuarantine } from "../../../src/store/quarantine/list-quarantine.ts";
import {
  quarantineMessage,
  type QuarantineInsert,
} from "../../../src/store/quarantine/quarantine-message.ts";
import type { StoredMessage } from "../../../src/store/queue/stored-message.ts";
import type { Store } from "../../../src/store/store.ts";
import type { Scope } from "../../support/cleanup.ts";
import { inboxDatabase, type TestDatabase } from "../../support/postgres.ts";

export const consumer = "accounting";

export const ann = { by: "ann", why: "the account is there now" };

export interface TestStore extends TestDatabase {
  readonly store: Store;
  readonly admin: Admin;
}

/** A store over tables of the test's own. */
export async function testStore(t: Scope, options: Omit<PostgresOptions, "schema"> = {}): Promise<TestStore> {
  const database = await inboxDatabase(t);
  const store = postgres(database.pool, { ...options, schema: database.schema });
  return { ...database, store, admin: createAdmin({ store }) };
}

export interface PutOptions extends Partial<Omit<QuarantineInsert, "identity" | "fingerprint" | "payload">> {
  readonly payload?: Uint8Array | string | null;
  readonly consumer?: string;
  readonly tenant?: string;
  readonly producer?: string;
  /** Without identity: a delivery that named none. */
  readonly named?: boolean;
}

/** Puts a message of the shop into quarantine, as the inbox would. */
export async function put(store: Store, id: string, options: PutOptions = {}): Promise<void> {
  const {
    payload = "{}",
    tenant = "",
    producer = "shop",
    named = true,
    consumer: name = consumer,
    ...more
  } = options;
  const body = typeof payload === "string" ? Buffer.from(payload) : payload;
  await quarantineMessage(
    store,
    { consumer: name, handlerVersion: "3" },
    {
      identity: named
        ? { digest: identityDigest(name, { tenant, producer, id }), tenant, producer, id }
        : undefined,
      rawIdentity: undefined,
      key: undefined,
      type: undefined,
      headers: {},
      payload: body,
      fingerprint: computeFingerprint("b", body),
      code: "handler-rejected",
      error: `no account ${id}`,
      attempts: 1,
      ...more,
    },
  );
}

/** Quarantines so many messages at once, `m1` and so on, all with bodies that wait for a decision, and with so many keys. */
export const putMany = (pool: pg.Pool, count: number, keys: number): Promise<unknown> =>
  pool.query(
    `with blocks as materialized (
       select new_positions($1::int) as blocks
     ), e as materialized (
       select position_in(blocks, i) as position, 'm' || i as id, 'k' || i % $2::int as key, md5('m' || i)::uuid as digest
         from blocks, generate_series(1, $1::bigint) i
     ), m as (
       insert into message
         (digest, position, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version)
       select digest, position, '${consumer}', '', 'shop', id, '', 'b', '1' from e
     ), k as (
       insert into parked_key (queue, tenant, message_key, slot, due_at)
       select distinct '${consumer}', '', key, slot_of(key, null), 'infinity'::timestamptz from e
     ), w as (
       insert into waiting (position, state, holds_key, queue, slot, digest, tenant, producer, message_id, message_key, headers,
                            payload, fingerprint, fingerprint_mode)
       select position, 'quarantined', true, '${consumer}', slot_of(key, null), digest, '', 'shop', id, key, '{}', 'x', '', 'b' from e
     )
     insert into quarantine (position, queue, digest, tenant, producer, message_id, message_key, fingerprint, fingerprint_mode,
                             code, error, attempts, first_failed_at, error_group, error_shape, payload_bytes)
     select position, '${consumer}', digest, '', 'shop', id, key, '', 'b', 'attempts-exhausted', 'x', 5, now(), 'g', 'x', 1
       from e order by position`,
    [count, keys],
  );

/** What became of a call: `done`, or the code of its error. */
export const codeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => "done",
    (error: unknown) => (error instanceof InboxError ? error.code : String(error)),
  );

/** The entry of a message, by its id. */
export async function entryId(store: Store, messageId: string): Promise<string> {
  const rows = await listQuarantine(store, { messageId, status: "all", limit: 1 });
  const id = rows[0]?.id;
  if (id === undefined) throw new Error(`There is no entry of ${messageId}.`);
  return id;
}

/** A message of the shop as the store keeps it in pending. */
export function storedMessage(id: string, more: Partial<StoredMessage> = {}): StoredMessage {
  const identity = { tenant: "", producer: "shop", id };
  const payload = Buffer.from(`{"id":"${id}"}`);
  return {
    ...identity,
    digest: identityDigest(consumer, identity),
    fingerprint: { mode: "b", digest: hash("sha256", payload, "hex") },
    ...{ key: undefined, type: undefined, time: undefined, headers: {}, payload },
    ...more,
  };
}
