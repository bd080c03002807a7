import { createAdmin } from "../../operate/admin.ts";
import type { EffectName } from "../../operate/effect-results.ts";
import { explain } from "../../operate/explain.ts";
import { onlyValue, query } from "../../store/connection.ts";
import type { QuarantineListOptions } from "../../store/quarantine/list-quarantine.ts";
import { openErrors } from "../../store/quarantine/quarantine-row.ts";
import { listWaiting, waitingColumns, type WaitingRow } from "../../store/queue/list-waiting.ts";
import { queueOf } from "../../store/queue/queue-name.ts";
import { queueStatus } from "../../store/queue/queue-status.ts";
import { comparable, isRowId, within } from "../../store/safe-text.ts";
import type { Store } from "../../store/store.ts";
import type * as old from "./effect-types.ts";
import { oldRow, oldShownEntry } from "./entries.ts";
import { Side, type SideRow } from "./side.ts";

/** @deprecated Use `createAdmin`, with `destination` in its filters. */
export function createOutboxConsole(options: old.OutboxConsoleOptions): old.OutboxConsole {
  const { store } = options;
  const admin = createAdmin(options);
  const side = new Side(store, "effects");
  return {
    ...side.decisions,
    status: () => statusOf(store),
    list: async (filter) => (await side.list(filterOf(filter))).map(refusedOf),
    async groups(filter, limit) {
      const groups = await side.groups(filterOf(filter), limit);
      const now = await onlyValue<Date>(query(store, "select now()"));
      return groups.map((group) => ({
        ...group,
        destination: group.destination!,
        firstRefusedAt: group.firstFailedAt,
        lastRefusedAt: group.lastFailedAt,
        oldestMs: now.getTime() - group.firstFailedAt.getTime(),
      }));
    },
    count: (filter) => side.count(filterOf(filter)),
    async show(id) {
      const row = await side.find(id);
      const entry = row && (await admin.show(id));
      if (row === undefined || entry === undefined) return undefined;
      const { time, keyId, body, repaired } = await oldShownEntry(store, entry);
      return { ...refusedOf(row), time, keyId, body, repair: repaired };
    },
    body: async (id) => (await side.find(id)) && (await admin.entry(id))?.body,
    waiting: (filter) => waitingIn(store, filter),
    effect: (name) => historyOf(store, side, name),
    retry: async (id, decider) => admin.decide("retry", await side.own(id), decider),
    discard: async (id, decider) => admin.decide("discard", await side.own(id), decider),
    repair: async (id, changes, decider) => admin.repair(await side.own(id), changes, decider),
    previewRepair: async (id, changes) => admin.previewRepair(await side.own(id), changes),
    retryMany: (filter, decider) => side.decideMany("retry", filterOf(filter), decider),
    discardMany: (filter, decider) => side.decideMany("discard", filterOf(filter), decider),
  };
}

const filterOf = ({ effectId, ...rest }: old.RefusedListOptions = {}): QuarantineListOptions => ({
  ...rest,
  messageId: effectId,
});

const refusedOf = (row: SideRow): old.RefusedEffect =>
  ({ ...oldRow(row), effectId: row.messageId, refusedAt: row.lastFailedAt }) as old.RefusedEffect;

const heldSql = `
select (select count(*)::int from inbox.slot s where s.queue = $1::text and s.leased_until > now()) as "lanesHeld",
       (select coalesce(sum((w.report ->> 'inHand')::int), 0)::int from inbox.worker w
         where w.queue = $1::text and w.closed_at is null and w.lease_until > now()) as "inHand"`;

async function statusOf(store: Store): Promise<readonly old.DestinationStatus[]> {
  const all: old.DestinationStatus[] = [];
  for (const row of await queueStatus(store)) {
    const { destination, ready, scheduled, behind } = row;
    if (destination === undefined) continue;
    const [held] = await query<{ lanesHeld: number; inHand: number }>(store, heldSql, [queueOf(row)]);
    const counts = {
      waiting: ready + scheduled + behind,
      due: ready,
      refused: row.quarantined,
      relays: row.workers,
    };
    all.push({
      ...row,
      ...held!,
      ...counts,
      destination,
      oldestRefusedMs: row.oldestQuarantinedMs,
      lastError: row.error,
    });
  }
  return all;
}

const stateSql =
  "case when w.state = 'quarantined' and w.message_key is not null and not w.holds_key then 'aside' else w.state::text end";

const waitingSql = `
select ${waitingColumns}, ${stateSql} as "oldState"
  from inbox.waiting w
 where starts_with(w.queue, '>') and w.state <> 'discarded' and ($1::text is null or w.queue = $1::text)
   and ($2::text is null or ${stateSql} = $2::text) and ($3::text is null or w.tenant = $3::text)
   and ($4::text is null or w.producer = $4::text) and ($5::text is null or w.message_id = $5::text)
   and ($6::text is null or w.message_key = $6::text) and ($7::text is null or w.position > $7::text::bigint)
 order by w.position limit $8::int`;

async function waitingIn(
  store: Store,
  { state, after, limit = 100, ...filter }: Parameters<old.OutboxConsole["waiting"]>[0] = {},
): Promise<readonly old.WaitingEffect[]> {
  if (after !== undefined && !isRowId(after)) return [];
  // This gives rows to effects that are still in bundles.
  await listWaiting(store, { ...filterOf(filter), limit: 1 });
  const { tenant, producer, effectId, key } = filter;
  const texts = [queueOf(filter), state, tenant, producer, effectId, key, after].map(comparable);
  const values = [...texts, within(limit, 1_000)];
  const rows = await query<WaitingRow & { oldState: old.EffectState }>(store, waitingSql, values);
  return (await openErrors(store, rows)).map(({ oldState, ...row }) => ({
    ...row,
    state: oldState,
    destination: row.destination!,
    effectId: row.messageId,
    askedAt: row.storedAt,
    attempts: row.attempts + row.deferrals,
  }));
}

async function historyOf(store: Store, side: Side, name: EffectName): Promise<old.EffectHistory | undefined> {
  const [one] = await explain(store, name);
  if (one?.requestedAt === undefined) return undefined;
  const { state, destination, tenant, producer, id: effectId } = one;
  const refusals = (await side.history(one.digest)).map(refusedOf);
  const attempts = one.attempts.map((attempt, i): old.EffectAttempt => ({ ...attempt, attempt: i + 1 }));
  const [last, decidedAt] = [attempts.at(-1), refusals.at(-1)?.decidedAt];
  if (state === "discarded" && last && decidedAt)
    attempts.push({ ...last, outcome: "discarded", at: decidedAt });
  const facts = { askedAt: one.requestedAt, attempts, refusals };
  if (state === "sent" || state === "expired" || state === "discarded")
    return { ...facts, outcome: state, waiting: undefined };
  const [waiting] = await waitingIn(store, { destination, tenant, producer, effectId });
  return { ...facts, outcome: state === "quarantined" ? "refused" : "waiting", waiting };
}
