import { receiveMessage, withOrigin } from "../../message/create-message.ts";
import type { Identity, Received } from "../../message/message.ts";
import { restoredOrigin } from "../../message/origin.ts";
import { textArray } from "../array.ts";
import { columnOf, query, type StoreCore } from "../connection.ts";
import { storedBody, type BodyRow } from "../sealer.ts";
import { ownKeyColumn } from "./own-key.ts";

/** The second payload of a conflict is not what its id means, so it is left out. */
const isStored = `w.queue = $1::text and w.digest is not null
   and (w.state in ('ready', 'scheduled', 'behind')
        or $2::boolean and w.state = 'quarantined' and w.last_code is distinct from 'payload-conflict')`;

/** By a scan of the table. */
const sourcesSql = `select distinct w.source from inbox.waiting w where ${isStored} order by 1`;

/** By primary key, in its order. */
const readSql = (condition: string): string => `
select w.position::text as "position", replace(w.digest::text, '-', '') as digest, w.tenant, w.producer, w.message_id as id,
       ${ownKeyColumn("w")}, w.message_type as type, w.message_time as time, w.headers,
       encode(w.payload, 'hex') as "payloadHex", w.payload_key_id as "keyId",
       (extract(epoch from w.stored_at) * 1000)::float8 as "storedAt"
  from inbox.waiting w
 where ${isStored}
   and ($4::text is null or w.source = any ($4::text::text[]))
   and ($3::text is null or w.position > $3::text::bigint)
   and (${condition})
 order by w.position
 limit 32`;

interface MessageRow extends BodyRow, Identity {
  readonly position: string;
  readonly digest: string;
  readonly key: string | undefined;
  readonly type: string | undefined;
  readonly time: string | undefined;
  readonly storedAt: number;
}

/** Which stored messages to read. */
export interface StoredRange {
  readonly consumer: string;
  /** Whether to include those in quarantine. */
  readonly quarantined?: boolean | undefined;
  /** Only messages that carry one of these names. Default: all. */
  readonly sources?: readonly string[] | undefined;
  /** SQL about a row `w` of the table `waiting`. */
  readonly condition?: string | undefined;
}

/** A message, and when it was stored, in milliseconds since 1970. */
export interface StoredMessage {
  readonly received: Received;
  readonly storedAt: number;
}

/** The names of the sources that a consumer's stored messages carry. */
export const readSources = async (
  store: StoreCore,
  { consumer, quarantined = false }: StoredRange,
): Promise<readonly string[]> => columnOf("source", query(store, sourcesSql, [consumer, quarantined]));

/** Reads the stored messages of a consumer, oldest first. */
export async function* readBodies(
  store: StoreCore,
  { consumer, quarantined = false, sources, condition = "true" }: StoredRange,
): AsyncGenerator<StoredMessage> {
  for (let after: string | undefined; ;) {
    const values = [consumer, quarantined, after, sources && textArray(sources)];
    const rows = await query<MessageRow>(store, readSql(condition), values);
    if (rows.length === 0) return;
    after = rows.at(-1)!.position;
    yield* await Promise.all(
      rows.map(async ({ digest, payloadHex, keyId, time, headers, storedAt, ...row }) => {
        const stored = storedBody({ payloadHex, keyId, headers });
        const { origin, topic, ...body } = await store.sealer.open({ consumer, digest }, stored);
        const received = receiveMessage({
          ...row,
          ...body,
          time: time === undefined ? undefined : new Date(time),
        });
        return { received: withOrigin(received, restoredOrigin({ origin, topic })), storedAt };
      }),
    );
  }
}
