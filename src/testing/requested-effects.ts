import { parseEffectJson } from "../message/large-integers.ts";
import { decodeUtf8 } from "../message/utf8.ts";
import { query, type StoreCore } from "../store/connection.ts";
import { storedBody, type BodyRow } from "../store/sealer.ts";
import type { KitClock } from "./kit-clock.ts";

/** An effect that was committed and has not been sent, as plain data. */
export interface RequestedEffect {
  /** The destination's name. */
  readonly destination: string;
  /** The effect's id. */
  readonly id: string;
  /** The tenant, or `""` for none. */
  readonly tenant: string;
  /** The key that orders it among others, if it has one. */
  readonly key: string | undefined;
  /** Its type, if it has one. */
  readonly type: string | undefined;
  /** Its headers, by name. */
  readonly headers: Readonly<Record<string, string>>;
  /** The body as text, or as bytes if it is not UTF-8. `null` for none. */
  readonly payload: string | Uint8Array | null;
  /** The body as a value, or `undefined` if it is not JSON. */
  readonly json: unknown;
  /** When a delayed effect may be sent, by the time of `kit.now()`. */
  readonly dueAt: Date | undefined;
}

/** Gives each effect of a bundle a row of its own. */
export const unpackSql =
  "select inbox.unpack(queue, 100000) from (select distinct queue from inbox.effect_bundle) b";

const effectsSql = `
select queue, replace(digest::text, '-', '') as digest, tenant, producer, message_id as id, message_key as key,
       message_type as type, headers, encode(payload, 'hex') as "payloadHex", payload_key_id as "keyId",
       (floor(extract(epoch from due_at) * 1000) + $1::float8 + coalesce(trunc(fake_date_s) * 1000, 0))::text as "dueMs"
  from inbox.waiting, float8(($2::float8 - $1) / 1000 - date_part('epoch', now())) as fake_date_s
 where starts_with(queue, '>') and state in ('ready', 'scheduled', 'behind')
 order by position`;

interface EffectRow extends BodyRow, Pick<RequestedEffect, "id" | "tenant" | "key" | "type"> {
  readonly queue: string;
  readonly digest: string;
  readonly producer: string;
  readonly dueMs: string | undefined;
}

/** Reads the effects that wait for a relay. */
export async function requestedEffects(store: StoreCore, clock?: KitClock): Promise<RequestedEffect[]> {
  await query(store, unpackSql);
  const rows = await query<EffectRow>(store, effectsSql, [clock?.movedMs ?? 0, clock?.now() ?? null]);
  return Promise.all(rows.map((row) => effectOf(store, row)));
}

async function effectOf({ sealer }: StoreCore, row: EffectRow): Promise<RequestedEffect> {
  const { queue, digest, id, tenant, key, type, dueMs } = row;
  const { payload, headers } = await sealer.open({ consumer: queue, digest, identity: row }, storedBody(row));
  const text = payload === null ? undefined : decodeUtf8(payload);
  return {
    destination: queue.slice(1),
    id,
    tenant,
    key,
    type,
    headers: { ...headers },
    payload: text ?? payload,
    json: parseEffectJson(text ?? ""),
    dueAt: dueMs === undefined ? undefined : new Date(Number(dueMs)),
  };
}
