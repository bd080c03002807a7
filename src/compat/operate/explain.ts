import type { Identity } from "../../message/message.ts";
import * as current from "../../operate/explain.ts";
import { query } from "../../store/connection.ts";
import type { AttemptRow, Traces, WaitFacts } from "../../store/explain/find-traces.ts";
import type { Store } from "../../store/store.ts";
import { oldRow, type OldRow } from "./entries.ts";
import { pendingRow, type PendingRow } from "./pending.ts";

/** @deprecated Use `WaitFacts`. */
export interface LaneLease {
  readonly lane: number;
  readonly workerId: string;
  readonly until: Date;
  readonly expired: boolean;
}

/** @deprecated Use `WaitFacts`. */
export interface ParkedKey {
  readonly key: string;
  /** When the first message of the key was stored. */
  readonly parkedAt: Date;
  readonly dueAt: Date | undefined;
  readonly head: Identity | undefined;
  readonly entryId: string | undefined;
}

/** @deprecated Use `suspectedBy` of an explanation. */
export interface StartedMark {
  readonly workerId: string;
  /** The time of the explanation. The time of the start is not stored. */
  readonly at: Date;
  readonly running: boolean;
}

interface PendingFacts extends PendingRow {
  readonly lease: LaneLease | undefined;
  readonly parked: ParkedKey | undefined;
  /** How many messages with the same key wait before it. */
  readonly before: number;
}

interface OldFields {
  readonly attemptCount: number;
  readonly pending: PendingFacts | undefined;
  readonly started: readonly StartedMark[];
  readonly firstSeenAt: Date | undefined;
  readonly nextAttemptAt: Date | undefined;
  readonly forgottenAt: Date | undefined;
}

/** @deprecated Use `Traces`. */
export interface MessageFacts extends Omit<Traces, "quarantined">, OldFields {
  readonly consumer: string;
  readonly attempts: readonly (AttemptRow & Readonly<Record<"code" | "error" | "handlerVersion", string>>)[];
  readonly quarantined: readonly OldRow[];
}

/** @deprecated An explanation in the words of the first release. */
export interface OldExplanation extends MessageFacts, Pick<current.Explanation, "openEntries"> {
  readonly state:
    "applied" | "pending" | "quarantined" | "discarded" | "failed" | "kept" | "passed" | "unknown";
  readonly waitsFor: Exclude<current.WaitsFor, "slot"> | "lane" | undefined;
}

const countsSql = `
select (select count(*)::int from inbox.attempt a where a.digest = $1::text::uuid) as "attemptCount",
       (select r.window_ms::float8 from inbox.retention r where r.consumer = $2::text and r.producer in ($3::text, '')
         order by r.producer desc limit 1) as "windowMs"`;

const keySql = `
select count(*) filter (where w.position < $4::text::bigint and w.state <> 'quarantined')::int as before, min(w.stored_at) as "parkedAt",
       (select nullif(k.due_at, 'infinity') from inbox.parked_key k
         where k.queue = $1::text and k.tenant = $2::text and k.message_key = $3::text) as "dueAt"
  from inbox.waiting w
 where w.queue = $1::text and w.tenant = $2::text and w.message_key = $3::text and w.state <> 'discarded'`;

async function pendingFacts(store: Store, waiting: WaitFacts): Promise<PendingFacts> {
  const { consumer, tenant, key, position, workerId, leasedUntil: until } = waiting;
  const lease = until && {
    lane: waiting.slot,
    workerId: workerId!,
    until,
    expired: waiting.leaseExpired === true,
  };
  const alone = { ...pendingRow(waiting), lease, parked: undefined, before: 0 };
  if (key === undefined) return alone;
  const rows = await query<{ before: number; parkedAt: Date; dueAt: Date | undefined }>(store, keySql, [
    consumer,
    tenant,
    key,
    position,
  ]);
  const { before, ...times } = rows[0]!;
  const head = {
    tenant,
    producer: waiting.headProducer ?? waiting.producer,
    id: waiting.headId ?? waiting.messageId,
  };
  const isParked = times.dueAt !== undefined || waiting.state === "behind";
  return {
    ...alone,
    before,
    parked: isParked ? { ...times, key, head, entryId: waiting.headEntry } : undefined,
  };
}

/** Finds the fields that only the explanations of the first release had. */
export async function oldFields(store: Store, one: current.Explanation): Promise<OldFields> {
  const { waiting, at } = one;
  const rows = await query<{ attemptCount: number; windowMs?: number }>(store, countsSql, [
    one.digest,
    one.consumer,
    one.producer,
  ]);
  const { attemptCount, windowMs } = rows[0]!;
  const appliedAt = one.ledger?.processedAt;
  const times = [appliedAt, one.attempts[0]?.at, waiting?.storedAt, one.quarantined[0]?.firstFailedAt];
  return {
    attemptCount,
    pending: waiting && (await pendingFacts(store, waiting)),
    started: one.suspectedBy.map((mark) => ({ ...mark, at })),
    firstSeenAt: times.filter((time) => time !== undefined).sort((a, b) => a.getTime() - b.getTime())[0],
    nextAttemptAt: one.waitsFor === "schedule" ? waiting?.dueAt : undefined,
    forgottenAt: appliedAt && windowMs !== undefined ? new Date(appliedAt.getTime() + windowMs) : undefined,
  };
}

/** @deprecated Use `admin.explain`. */
export async function explain(
  store: Store,
  request: current.ExplainRequest,
): Promise<readonly OldExplanation[]> {
  const all: OldExplanation[] = [];
  for (const one of await current.explain(store, request)) {
    const { consumer, waitsFor } = one;
    if (consumer === undefined) continue;
    all.push({
      ...one,
      ...(await oldFields(store, one)),
      consumer,
      attempts: one.attempts.map(({ code = "", error = "", handlerVersion = "", ...rest }) => ({
        ...rest,
        code,
        error,
        handlerVersion,
      })),
      quarantined: one.quarantined.map(oldRow),
      state: stateOf(one),
      waitsFor: waitsFor === "slot" ? "lane" : waitsFor,
    });
  }
  return all;
}

function stateOf(one: current.Explanation): OldExplanation["state"] {
  if (one.ledger?.processedAt !== undefined) return "applied";
  if (one.waiting !== undefined) return "pending";
  if (one.openEntries.length > 0) return "quarantined";
  if (one.quarantined.at(-1)?.status === "discarded") return "discarded";
  if (one.ledger !== undefined) return "kept";
  if (one.log?.passed === true) return "passed";
  return one.attempts.length > 0 ? "failed" : "unknown";
}
