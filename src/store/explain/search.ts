import { query, queryByIndex, type StoreCore } from "../connection.ts";
import { textArray } from "../array.ts";
import { queueColumns } from "../queue/queue-name.ts";
import { comparable } from "../safe-text.ts";
import { mostFound, type TraceName } from "./find-traces.ts";
import { withRoutes } from "../queue/route-names.ts";
import { ignoredDigestSql } from "../ledger/ignored.ts";

/** By the first column of its primary key. */
const producersSql = `
select distinct t.producer from inbox.tally t where t.minute > statement_timestamp() - interval '6 hours'`;

/** The producers of the last hours. */
export const recentProducers = async (store: StoreCore): Promise<readonly string[]> =>
  (await query<{ readonly producer: string }>(store, producersSql)).map(({ producer }) => producer);

/** By primary keys, quarantine_digest and attempt_digest. */
const knownSql = `
select d.digest
  from unnest($1::text::text[]) as d (digest)
 where exists (select from inbox.ledger m where m.digest in (d.digest::uuid, ${ignoredDigestSql("d.digest::uuid")}))
    or exists (select from inbox.effect f where f.digest = d.digest::uuid)
    or exists (select from inbox.quarantine q where q.digest = d.digest::uuid)
    or exists (select from inbox.attempt a where a.digest = d.digest::uuid)`;

/** Which of these digests belong to a message or an effect. */
export const knownDigests = async (
  store: StoreCore,
  digests: readonly string[],
): Promise<readonly string[]> =>
  (await queryByIndex<{ readonly digest: string }>(store, knownSql, [textArray(digests)])).map(
    ({ digest }) => digest,
  );

/** What is stored of a message or an effect that waits or failed. */
export interface StoredPlace extends Partial<Omit<TraceName, "consumer" | "destination">> {
  readonly consumer: string | undefined;
  readonly destination: string | undefined;
  readonly source: string | undefined;
  /** Its entry in quarantine, if it needs a decision. */
  readonly entry: string | undefined;
  /** Whether its id or its key is the text. */
  readonly named: boolean;
  /** `undefined`: it is encrypted or long, so it was not searched. */
  readonly payloadHex: string | undefined;
}

/** So many of the newest payloads are returned whatever they hold, for a search that decodes them. */
const mostDecoded = 500;

/** By primary key, backwards, and then by quarantine_open. Long payloads would take too long. */
const bodiesSql = `
select ${queueColumns("w.queue")}, w.source, w.tenant, w.producer, w.message_id as id, q.id::text as entry,
       coalesce(w.message_id = $1::text or w.message_key = $1::text, false) as named,
       encode(w.searched, 'hex') as "payloadHex"
  from (select l.*, case when l.payload_key_id is null and octet_length(l.payload) <= 16384 then l.payload end as searched,
               row_number() over (order by l.position desc) as nth
          from inbox.waiting l order by l.position desc limit 5000) w
  left join inbox.quarantine q on q.position = w.position and q.status = 'open'
 where w.message_id = $1::text or w.message_key = $1::text
    or position(convert_to($1::text, 'utf8') in w.searched) > 0 or w.nth <= ${mostDecoded} and w.searched is not null
 order by w.position desc
 limit ${mostDecoded + mostFound}`;

/** The newest of the last 5,000 stored messages and effects whose id or key is this text, or whose payload may hold it. */
export const searchStored = async (store: StoreCore, text: string): Promise<readonly StoredPlace[]> =>
  withRoutes(store, await queryByIndex<StoredPlace>(store, bodiesSql, [comparable(text)]));
