import { textArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { ofAllProducers } from "../queue/breakers.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { failingSql, mostStuck } from "./failing.ts";

/** A recipient that has accepted nothing since its stuck effects first failed. Its own name may hold a secret, and is not stored. */
export interface DownRecipient {
  /** The tenant of its effects. `undefined` if they have none, or several. */
  readonly tenant: string | undefined;
  /** The id of the effect that has been failing longest. */
  readonly effectId: string;
  /** How many of the stuck effects go to it. */
  readonly count: number;
  /** For how long that effect has been failing, in milliseconds. */
  readonly forMs: number;
}

interface BreakerRow {
  readonly digests: readonly string[];
  /** Only for a recipient that is paused. */
  readonly tenant: string | undefined;
  readonly savedAt: Date;
}

interface EffectRow {
  readonly digest: string;
  readonly tenant: string;
  readonly effectId: string;
  readonly forMs: number;
  readonly lastFailedAt: Date;
}

/** By `breaker_pkey`. `inARow` has the effects that have begun to fail since the recipient's last success. */
const breakersSql = `
select b.state -> 'breaker' -> case when b.state -> 'beganAt' is null then 'inARow' else 'failed' end as digests,
       case when b.state -> 'beganAt' is not null then nullif(b.state ->> 'tenant', '') end as tenant, b.saved_at as "savedAt"
  from inbox.breaker b
 where ${ofAllProducers} and b.name not in ('', 'asked') and b.state -> 'breaker' -> 'inARow' <> '[]'::jsonb
 order by b.saved_at desc limit ${mostStuck + 1}`;

/** A breaker keeps the last 12 digits of a digest. */
const effectsSql = `
select right(f.digest::text, 12) as digest, f.tenant, f.message_id as "effectId", f.for_ms as "forMs", f.last_at as "lastFailedAt"
  from (${failingSql()}) f order by f.for_ms desc limit $2::int`;

/** A failure is saved in its recipient's row within this time. An older row is about a former URL. */
const savedWithinMs = 60_000;

/** Finds the recipients that are down among a destination's `count` oldest failing effects, the oldest first. */
export async function downRecipients(
  store: StoreCore,
  destination: string,
  count: number,
): Promise<readonly DownRecipient[]> {
  const queue = destinationQueue(destination);
  const breakers = (await queryByIndex<BreakerRow>(store, breakersSql, [queue])).toReversed();
  if (breakers.length === 0) return [];
  const byDigest = new Map(breakers.flatMap((row) => row.digests.map((digest) => [digest, row] as const)));
  // A breaker keeps only its last 1,000 digests.
  const byTenant = new Map(breakers.map((row) => [row.tenant, row]));
  const effects = await queryByIndex<EffectRow>(store, effectsSql, [textArray([queue]), count]);
  const groups = Map.groupBy(effects, ({ digest, tenant, lastFailedAt }) => {
    const row = byDigest.get(digest) ?? byTenant.get(tenant);
    return row && lastFailedAt.getTime() - row.savedAt.getTime() < savedWithinMs ? row : undefined;
  });
  return [...groups].flatMap(([row, own]) => {
    if (row === undefined) return [];
    const { tenant, effectId, forMs } = own[0]!;
    const hasOneTenant = tenant !== "" && own.every((one) => one.tenant === tenant);
    return [{ tenant: hasOneTenant ? tenant : undefined, effectId, count: own.length, forMs }];
  });
}
