// An idempotency key is the id of its effect, but two producers may use the same id. So the first effect reserves the id at its
// destination, and that of any other producer is sent under its digest. The choice is committed before the first attempt.
import { familyOf } from "../../message/descent.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Identity } from "../../message/message.ts";
import { hexArray } from "../array.ts";
import { onlyValue, query, queryCommitted, type StoreCore } from "../connection.ts";
import { convertedEffectMode } from "../converted-effect.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import type { TakenMessage } from "../queue/take.ts";

/**
 * The digest of an effect as if `balances` had requested it, and not its version `balances@3` or its correction `balances#rounding`.
 * Their effects with one id are copies, so they must have one key.
 */
export const familyDigest = (destination: string, { tenant, producer, id }: Identity): string =>
  identityDigest(destinationQueue(destination), { tenant, producer: familyOf(producer), id });

/** In the order of `effect_key_reserves`, so that two relays cannot deadlock. */
const reserveSql = `
insert into inbox.effect_key as k (digest, family, reserves, shares_id)
select e.digest, e.family, e.id, false
  from unnest($1::text::uuid[], $2::text::uuid[], $3::text::uuid[]) with ordinality as e (digest, family, id, n)
 order by e.id, e.n
on conflict do nothing
returning replace(k.digest::text, '-', '') as digest, k.shares_id as "sharesId"`;

/** By `worker_open`. A relay before 0.3.0 that was killed has left such a row. Those relays always sent the id. */
const killedOldRelaySql = `
select exists (select from inbox.worker w where w.queue = '>' and w.closed_at is null and w.release is null)`;

/**
 * By `effect_key_reserves` and `attempt_digest`. An effect keeps its id if an older relay has tried it, or was killed ($4) and may have
 * tried it.
 */
const sharingSql = `
select replace(e.digest::text, '-', '') as digest
  from unnest($1::text::uuid[], $2::text::uuid[], $3::text::uuid[]) as e (digest, family, id)
 where (select earlier.family from inbox.effect_key earlier where earlier.reserves = e.id) <> e.family
   and not exists (select from inbox.attempt a
                    where a.digest = e.digest and (a.code is distinct from 'crashed' or $4::boolean) offset 0)`;

/** By `effect_key_pkey`. A choice that was made before stays. */
const chooseSql = `
insert into inbox.effect_key as k (digest, family, shares_id)
select distinct e.digest, e.family, e.digest = any ($3::text::uuid[])
  from unnest($1::text::uuid[], $2::text::uuid[]) as e (digest, family)
on conflict (digest) do update set shares_id = k.shares_id
returning replace(k.digest::text, '-', '') as digest, k.shares_id as "sharesId"`;

interface KeyRow {
  readonly digest: string;
  readonly sharesId: boolean;
}

/** Reserves the ids of effects, oldest first. Resolves with the digests of those that cannot have their id as their key. */
export async function reserveIds(
  store: StoreCore,
  destination: string,
  effects: readonly TakenMessage[],
): Promise<ReadonlySet<string>> {
  if (effects.length === 0) return new Set();
  const first = await queryCommitted<KeyRow>(store, reserveSql, keyDigestsOf(destination, effects));
  const reserved = new Set(first.map(({ digest }) => digest));
  const others = effects.filter(
    ({ digest, fingerprint }) => !reserved.has(digest) && fingerprint.mode !== convertedEffectMode,
  );
  if (others.length === 0) return new Set();
  const wasKilled = await onlyValue<boolean>(query(store, killedOldRelaySql));
  const [digests, families, ids] = keyDigestsOf(destination, others);
  const sharing = await query<{ digest: string }>(store, sharingSql, [digests, families, ids, wasKilled]);
  const shared = hexArray(sharing.map(({ digest }) => digest));
  const chosen = await queryCommitted<KeyRow>(store, chooseSql, [digests, families, shared]);
  return new Set(chosen.filter(({ sharesId }) => sharesId).map(({ digest }) => digest));
}

/** The arrays for the columns `digest`, `family` and `reserves` of `effect_key`. */
export const keyDigestsOf = (
  destination: string,
  effects: readonly (Identity & { readonly digest: string })[],
): readonly string[] => [
  hexArray(effects.map(({ digest }) => digest)),
  hexArray(effects.map((effect) => familyDigest(destination, effect))),
  hexArray(
    effects.map(({ id }) => identityDigest(destinationQueue(destination), { tenant: "", producer: "", id })),
  ),
];
