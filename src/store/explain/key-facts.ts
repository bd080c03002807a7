import { queryByIndex, type StoreCore } from "../connection.ts";

/** What decides the idempotency key of an effect, besides its name. */
export interface KeyFacts {
  /** Of its last call that has recorded them. */
  readonly forms: string | undefined;
  readonly sharesId: boolean | undefined;
  readonly fingerprintMode: string | undefined;
}

/** By attempt_digest and primary keys. */
const factsSql = `
select (select a.key_forms from inbox.attempt a where a.digest = $1::text::uuid and a.key_forms is not null
         order by a.took_ms is null, a.at desc limit 1) as forms,
       (select k.shares_id from inbox.effect_key k where k.digest = $1::text::uuid) as "sharesId",
       (select w.fingerprint_mode from inbox.waiting w
         where w.position = (select f.position from inbox.effect f where f.digest = $1::text::uuid)) as "fingerprintMode"`;

export const keyFacts = async (store: StoreCore, digest: string): Promise<KeyFacts> =>
  (await queryByIndex<KeyFacts>(store, factsSql, [digest]))[0]!;
