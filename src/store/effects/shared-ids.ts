// An idempotency key is the id of its effect, but two producers may use the same id. So the first effect reserves the id at its
// destination, and that of any other producer is marked to be sent under its digest. Both are committed before the first attempt.
import { identityDigest } from "../../message/identity.ts";
import type { Identity } from "../../message/message.ts";
import { byteaArray, hexArray, numberArray } from "../array.ts";
import { queryCommitted, type StoreCore } from "../connection.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import type { TakenMessage } from "../queue/take.ts";

/** Marks such an effect in `waiting.fingerprint_mode`. Effects are compared by their bytes, whatever this column says. */
export const sharedIdMode: string = "b2";

/**
 * The condition that a row of `effect f` is an effect, not a reservation. A reservation is the effect of no producer. It has the
 * position of its owner, so it stays while that waits, and as its fingerprint the owner's `familyDigest` and one more byte.
 */
export const isRealEffect = "octet_length(f.fingerprint) <> 17";

/**
 * The digest of an effect as if `balances` had requested it, and not its version `balances@3` or its correction `balances#rounding`.
 * Their effects with one id are copies, so they must have one key.
 */
export function familyDigest(destination: string, { tenant, producer, id }: Identity): string {
  const name = /^(.+?)(?:@[1-9]\d{0,9})?(?:#[^#]+)?$/s.exec(producer)?.[1] ?? producer;
  return identityDigest(destinationQueue(destination), { tenant, producer: name, id });
}

/** By `effect_pkey`, in its order, so that two relays cannot deadlock. */
const reserveSql = `
insert into inbox.effect (digest, position, fingerprint)
select r.digest, r.position, r.owner
  from unnest($1::text::uuid[], $2::text::bigint[], $3::text::bytea[]) as r (digest, position, owner)
 order by r.digest, r.position
on conflict (digest) do nothing
returning position::text as "position"`;

/** By primary keys and `attempt_digest`. An effect that an older release has tried keeps the key that it had then. */
const markSql = `
update inbox.waiting w set fingerprint_mode = '${sharedIdMode}'
  from unnest($1::text::uuid[], $2::text::bigint[], $3::text::bytea[]) as r (digest, position, owner)
  join inbox.effect f on f.digest = r.digest
 where w.position = r.position and f.fingerprint <> r.owner
   and not exists (select from inbox.attempt a where a.digest = w.digest)
returning w.position::text as "position"`;

/** Reserves the ids of effects. Resolves with the positions of those that it has marked, because another producer has their id. */
export async function reserveIds(
  store: StoreCore,
  destination: string,
  effects: readonly TakenMessage[],
): Promise<ReadonlySet<string>> {
  const queue = destinationQueue(destination);
  const run = async (sql: string, some: readonly TakenMessage[]): Promise<ReadonlySet<string>> => {
    if (some.length === 0) return new Set();
    const rows = await queryCommitted<{ readonly position: string }>(store, sql, [
      hexArray(some.map(({ id }) => identityDigest(queue, { tenant: "", producer: "", id }))),
      numberArray(some.map(({ position }) => position)),
      byteaArray(some.map((effect) => `${familyDigest(destination, effect)}00`)),
    ]);
    return new Set(rows.map(({ position }) => position));
  };
  const reserved = await run(reserveSql, effects);
  const others = effects.filter(
    ({ position, fingerprint }) => !reserved.has(position) && fingerprint.mode === "b",
  );
  return run(markSql, others);
}
