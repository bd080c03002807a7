// A tenant that is over its rate limit gets a line: its effects are scheduled far ahead, out of the way of other tenants, and relays
// make the first few due. The far time matters only if no relay does that any more, because the limit was removed.
import { numberArray, textArray } from "../array.ts";
import { columnOf, onlyValue, queryByIndex, transaction, type StoreCore } from "../connection.ts";
import { destinationQueue } from "../queue/queue-name.ts";

/** Of a producer at the destination `$1`. By producer_slots_pkey. */
const firstSlot = (producer: string): string =>
  `(select p.first_slot::int from inbox.producer_slots p where p.queue = $1::text and p.producer = ${producer}::text)`;

/** One producer's effects for a destination. */
export interface OwnEffects {
  readonly destination: string;
  readonly producer: string;
}

/** Stands for the next turn if none of the first effects can be taken now. */
const passedOverMs = 10_000;

/**
 * By waiting_tenant. The far time grows with the age of an effect, so a long line is seldom written again. An
 * effect in hand may be among them: its verdict replaces this. Here and below, the select that locks has no join, which fails on Citus.
 */
const holdSql = `
with turn as materialized (
  select t.tenant, statement_timestamp() + t.wait_ms * interval '1 millisecond' as at
    from unnest($2::text::text[], $3::text::float8[]) as t (tenant, wait_ms)
), found as materialized (
  select turn.tenant, f.position from turn
   cross join lateral (
         select d.position from generate_series(${firstSlot("$5")}, ${firstSlot("$5")} + 63) s (slot)
          cross join lateral (select d.position from inbox.waiting d
                               where d.queue = $1::text and d.slot = s.slot and d.tenant = turn.tenant
                                 and d.state in ('ready', 'scheduled') and starts_with(d.queue, '>')
                                 and coalesce(d.due_at, '-infinity') <= statement_timestamp()
                               order by coalesce(d.due_at, '-infinity'), d.position limit $4::int) d
          limit $4::int) f
), free as materialized (
  select w.position, w.tenant, greatest(statement_timestamp() - w.stored_at, interval '1 minute') as age
    from inbox.waiting w
   where w.position = any (array(select found.position from found))
     and (w.state = 'ready' or w.due_at <= statement_timestamp())
     for no key update of w skip locked
), line as materialized (
  select free.position, turn.at, turn.at + free.age as far from free join turn on turn.tenant = free.tenant
), held as (
  update inbox.waiting w
     set state = 'scheduled', due_at = line.far, held_until = line.far, turn_from = line.at, holds_key = w.message_key is not null
    from line where w.position = any (array[line.position])
)
select found.tenant from found group by found.tenant having count(*) = $4::int`;

/** By waiting_held and effect_bundle_pkey. A statement of its own, because Citus takes no recursion in one that writes. */
const tenantsSql = `
with recursive tenants as (
  (select w.tenant from inbox.waiting w where w.queue = $1::text and w.due_at = w.held_until order by w.tenant limit 1)
  union all
  select (select w.tenant from inbox.waiting w
           where w.queue = $1::text and w.due_at = w.held_until and w.tenant > t.tenant order by w.tenant limit 1)
    from tenants t where t.tenant is not null
)
select t.tenant, exists (select from inbox.effect_bundle b where b.queue = $1::text) as "hasBundles"
  from tenants t where t.tenant is not null`;

/**
 * By waiting_held. Effects of a key in hand, or in a slot of another relay, cannot be taken, so those behind them go first. Each gets its own microsecond, which keeps
 * the order of a key. One that is overdue gets a new time, because the marks of its slot may have passed the old one.
 */
const advanceSqlBy = (order: string, only = "true"): string => `
with first as materialized (
  select f.position, f.due_at,
         greatest(f.turn_from, statement_timestamp())
           + row_number() over (partition by t.tenant order by f.position) * interval '1 microsecond' as turn
    from unnest($3::text::text[]) as t (tenant)
   cross join lateral (
         select l.* from (select w.position, w.slot, w.due_at, w.turn_from, w.message_key, w.attempts + w.deferrals as failures
                            from inbox.waiting w
                           where w.queue = $1::text and w.tenant = t.tenant and w.due_at = w.held_until and w.slot / 64 * 64 = ${firstSlot("$6")}
                           order by w.position limit $2::int + 1000) l
          where l.slot <> all (array(select s.slot from inbox.slot s
                                      where s.queue = $1::text and s.leased_until > statement_timestamp()
                                        and s.worker_id is distinct from $4::text::uuid))
            and coalesce(t.tenant || chr(1) || l.message_key, l.position::text) <> all ($5::text::text[])
            and ${only}
          order by ${order} limit $2::int) f
), free as materialized (
  select w.position from inbox.waiting w
   where w.position = any (array(select f.position from first f where abs(extract(epoch from f.due_at - f.turn)) > 1))
     and (w.due_at = w.held_until)::int = 1
     for no key update of w skip locked
), moved as (
  update inbox.waiting w set due_at = first.turn, held_until = first.turn
    from free join first on first.position = free.position where w.position = any (array[free.position])
)
select coalesce(extract(epoch from min(first.turn) - statement_timestamp())::float8 * 1000, ${passedOverMs}) as "turnInMs" from first`;
const advanceSql = advanceSqlBy("l.position");
/** The effects behind a failing one have not failed, but cannot be sent. */
const isFirstOfKey = `not exists (
  select from inbox.waiting e
   where e.queue = $1::text and e.message_key = l.message_key and e.holds_key and e.slot + 0 = l.slot
     and e.tenant >= t.tenant and (e.tenant, e.position) < (t.tenant, l.position) offset 0)`;
const advanceLeastFailedSql = advanceSqlBy("l.failures, l.position", isFirstOfKey);

/**
 * Puts what these tenants could send now into their lines, with an equal share of `most` for each. `waitsMs`: by tenant, until its turn.
 * Resolves with the tenants that may have more. Effects that another relay is moving count, because they are still in the way.
 */
export async function holdBack(
  store: StoreCore,
  { destination, producer }: OwnEffects,
  { waitsMs, most }: { readonly waitsMs: ReadonlyMap<string, number>; readonly most: number },
): Promise<readonly string[]> {
  const values = [
    destinationQueue(destination),
    textArray([...waitsMs.keys()]),
    numberArray([...waitsMs.values()]),
    Math.ceil(most / waitsMs.size),
    producer,
  ];
  return columnOf("tenant", queryByIndex(store, holdSql, values));
}

/** A relay, and the `lineOf` of each effect in its hand. */
export interface RelayHand {
  readonly workerId?: string;
  readonly lines: readonly string[];
}

const handValues = ({ workerId, lines }: RelayHand = { lines: [] }): readonly unknown[] => [
  workerId,
  textArray(lines),
];

/**
 * Makes the first `count` effects of each line due when their tenant has its turn. Resolves with the milliseconds until the next turn, or
 * with `undefined` if no tenant has a line.
 */
export async function advanceLines(
  store: StoreCore,
  { destination, producer }: OwnEffects,
  { count, hand }: { readonly count: number; readonly hand?: RelayHand },
): Promise<number | undefined> {
  const queue = destinationQueue(destination);
  const lines = await queryByIndex<{ tenant: string; hasBundles: boolean }>(store, tenantsSql, [queue]);
  if (lines.length === 0) return undefined;
  if (lines[0]!.hasBundles) await unpackBehindLines(store, destination);
  return onlyValue(
    queryByIndex(store, advanceSql, [
      queue,
      count,
      textArray(lines.map(({ tenant }) => tenant)),
      ...handValues(hand),
      producer,
    ]),
  );
}

/** Also makes those `count` effects of these tenants' lines due that have failed least often. It looks at the first thousand of a line. */
export async function advanceLeastFailed(
  store: StoreCore,
  { destination, producer }: OwnEffects,
  {
    tenants,
    count,
    hand,
  }: { readonly tenants: readonly string[]; readonly count: number; readonly hand?: RelayHand },
): Promise<void> {
  await queryByIndex(store, advanceLeastFailedSql, [
    destinationQueue(destination),
    count,
    textArray(tenants),
    ...handValues(hand),
    producer,
  ]);
}

/**
 * Unpacks the next bundles. Nothing behind a bundle is sent, and a take unpacks only if it finds little else. Lines can fill each take for
 * hours, and other tenants would wait that long. The limit on waiting for a lock is that of a take.
 */
async function unpackBehindLines(store: StoreCore, destination: string): Promise<void> {
  await transaction(store, (connection) => {
    void connection.rows("set local lock_timeout = 1000");
    return connection.rows("select inbox.unpack($1::text, 1000)", [destinationQueue(destination)]);
  });
}
