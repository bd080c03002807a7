import { hasCode, InboxError, invalidOption } from "../../errors.ts";
import { familyOf } from "../../message/descent.ts";
import type { Identity } from "../../message/message.ts";
import { printable, showList } from "../../util/show-value.ts";
import { hexArray, numberArray, textArray } from "../array.ts";
import { inHandOfCaller, type InHand } from "../built-work.ts";
import { onlyValue, transaction, undone, type Connection, type StoreCore } from "../connection.ts";
import { among, hexOf } from "../digest-sql.ts";
import { lookAgain } from "../queue/parked.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { ignoredDigestSql } from "../ledger/ignored.ts";
import { requestedNear, requestedWith, withEffects } from "./requested-with.ts";

/** An effect to which the handler gave an id. */
export interface ErasedEffect {
  /** The destination's name. */
  readonly destination: string;
  /** The effect's id. */
  readonly id: string;
}

export interface EraseRequest {
  readonly consumer: string;
  readonly identity: Identity;
  /** Of the identity. */
  readonly digest: string;
  /** Erases a message that is not processed yet, too. It is discarded. */
  readonly discard: boolean;
  /** See `linkedEffects`. */
  readonly effects: readonly ErasedEffect[] | undefined;
  /** Counts what would be erased, and erases nothing. */
  readonly dryRun: boolean;
}

/** How many rows held something of the message. */
export interface Erased {
  /** Payloads and headers. */
  readonly bodies: number;
  /** Reasons in quarantine, with the message's key, type, and the body that a repair replaced. */
  readonly quarantine: number;
  /** Stored responses and results. */
  readonly responses: number;
  /** Errors of failed attempts, which can quote a payload. */
  readonly attempts: number;
  /** Bodies, errors and results of its effects. */
  readonly effects: number;
  /** Rows of the history. Missing if there was none. */
  readonly history?: number;
  /** The effects that were left, because they may be another message's. Name this message's in `effects`. Missing if none. */
  readonly doubtfulEffects?: readonly ErasedEffect[];
  /** The doubtful effects that stay because `effects` did not name them. A later call can still name them. Missing if none. */
  readonly dismissedEffects?: readonly ErasedEffect[];
  /** Set if the database role may not read and update the table `inbox_history`, so that the message may still be there. */
  readonly lacksHistoryRights?: true;
}

/** Whether a digest is in an array parameter, or a `siblingDigest` of one there. Its first 20 digits are 23 characters. */
const amongSiblings = (digest: string, parameter: string): string =>
  `left(${digest}::text, 23) in (select left(d::text, 23) from unnest(${parameter}::text::uuid[]) d)`;

/** An entry that was given back no longer has the payload by which a search would find it. */
const isGivenBack = "q.status in ('retried', 'repaired') and q.code <> 'payload-conflict'";

/** A scan of quarantine, in the order in which everyone locks them. */
const lockEntriesSql = `
select q.id::text as id, q.position::text as position, q.status = 'open' as open, ${isGivenBack} as "isGivenBack",
       case when q.code <> 'payload-conflict' then q.digest::text end as "failedAs", q.code = 'payload-conflict' as "isConflict",
       replace(array_to_string(array[q.digest, q.repaired_digest] || q.reread_as, ' '), '-', '') as digests
  from inbox.quarantine q
 where q.digest ${among("$1")} or q.repaired_digest ${among("$1")} or q.reread_as && array(select unnest($1::text::uuid[]))
    or q.id ${among("$2", "bigint")} or ${isGivenBack} and ${amongSiblings("q.digest", "$1")}
 order by q.id for update`;

/** By primary keys. Waits for a worker that is handling the message. */
const lockBodiesSql = `
select w.position::text as position, w.state not in ('discarded', 'quarantined') as waits, ${hexOf("w.digest")} as digest,
       w.state = 'discarded' as "isDiscarded"
  from inbox.waiting w
 where (w.digest ${among("$1")} or w.position ${among("$3", "bigint")})
   and w.position in (select unnest($2::text::bigint[])
                      union all
                      select m.position from inbox.message m where m.digest ${among("$1")})
 order by w.position for update`;

/** By primary keys. A rotation waits for it. */
const knownSql = `select m.digest from inbox.ledger m where m.digest in ($1::text::uuid, ${ignoredDigestSql("$1::text::uuid")})`;

/** By primary key. A route that keeps no ids knows a message only here. */
const keptSql = "select from inbox.inbox_history h where h.digest = $1::text::uuid";

/** By the first digits of an index on digests. See `siblingDigest`. */
const siblingsSql = (table: string): string => `
select distinct ${hexOf("digest")} as digest from ${table}
 where digest between rpad(left($1::text, 20), 32, '0')::uuid and rpad(left($1::text, 20), 32, 'f')::uuid and message_id = $2::text`;

/** By `quarantine_digest`. The repair of a conflict makes another message. */
const repairedSql = `
select ${hexOf("q.repaired_digest")} as digest from inbox.quarantine q
 where q.digest = $1::text::uuid and q.repaired_digest is not null and q.code <> 'payload-conflict'`;

const historyRightsSql =
  "select has_table_privilege('inbox.inbox_history', 'select') and has_table_privilege('inbox.inbox_history', 'update') as may";

const isDerived = "left(e.message_id, 33) in (select d || '-' from unnest($1::text::text[]) d)";

/** Effects that the handler requested. Without an id from the handler they begin with the digest of the message. */
const isEffect = `starts_with(e.queue, '>') and (${isDerived} or e.digest ${among("$2")})`;

/** By a range of `inbox_history_time`, because the queue of each destination begins with ">". */
const inEffectHistory = "e.consumer >= '>' and e.consumer < '?'";
const isKeptEffect = `${inEffectHistory} and e.headers is not null and (${isDerived} or e.digest ${among("$2")})`;

const hasBody =
  "(e.payload is not null or e.headers <> '{}' or coalesce(e.last_error, e.message_key, e.message_type) is not null)";
const hasReason = "(e.error <> 'erased' or e.original_headers is not null)";
const hasAnswer = "(e.result is not null and e.outcome <> 'failed' or e.error <> 'erased')";
const effectName = "e.digest, e.tenant, e.producer, e.message_id";

/** Each row of a message or an effect, and whether it holds anything to erase. Without a condition, it leaves out the history. */
const traces = (inHistory: string | false): string => `
select e.queue, ${effectName}, ${hasBody} as holds from inbox.waiting e
union all select e.queue, ${effectName}, ${hasReason} from inbox.quarantine e
union all select e.queue, ${effectName}, ${hasAnswer} from inbox.attempt e
${inHistory ? `union all select e.consumer, ${effectName}, e.headers is not null from inbox.inbox_history e where ${inHistory}` : ""}`;

/** Scans. It also finds effects by the queues and ids in parameters 3 and 4. A message with an `outboxProducer` counts as a row of its effect. */
const storedEffectsSql = (reachesHistory: boolean): string => `
select ${hexOf("e.digest")} as digest, e.tenant, e.producer, bool_or(e.holds) as "hasContent", bool_or(e.named) as "isNamed",
       substr(e.queue, 2) as destination, e.message_id as id, exists (select from inbox.effect f where f.digest = e.digest) as "hasTime",
       e.message_id ~ '^[0-9a-f]{32}-[0-9]+$' as "isDerived", e.producer in (select k.consumer from inbox.retention k) as "isOfConsumer",
       json_agg(distinct ${hexOf("e.message")}) filter (where e.message is not null) as "passedOn"
  from (select e.*, (e.queue, e.message_id) in (select * from unnest($3::text::text[], $4::text::text[])) as named
          from (select e.*, null::uuid as message from (${traces(reachesHistory && inEffectHistory)}) e
                union all
                select n.queue, inbox.digest_of(n.queue, m.tenant, n.producer, m.message_id), m.tenant, n.producer, m.message_id, m.holds, m.digest
                  from (${traces(reachesHistory && "true")} union all select e.consumer, ${effectName}, false from inbox.ledger e) m
                 cross join lateral (select p.queue, substr(m.producer, length(p.queue) + 2) as producer from inbox.producer_slots p
                                      where starts_with(m.producer, p.queue || '@') order by p.queue desc limit 1) n
                 where starts_with(m.producer, '>')) e) e
 where e.named or ${isEffect}
 group by e.queue, ${effectName}`;

/** Scans of what waits, and of the bundles. */
const unsentSql = `
select substr(e.queue, 2) as destination, e.message_id as id, ${hexOf("e.digest")} as digest
  from inbox.waiting e where ${isEffect} and e.state <> 'discarded'
union all
select substr(b.queue, 2), e.message_id, null from inbox.effect_bundle b cross join unnest(b.ids::text[]) as e (message_id) where ${isDerived}`;

const discardEntriesSql = "select inbox.decide($1::text::bigint, 'discard', $2::text::bigint[])";

/** A message that was not in quarantine gets a row there, which says that it will not be processed. See `noteDiscardedSql`. */
const discardWaitingSql = `
with gone as (
  update inbox.waiting w set state = 'discarded', due_at = null, holds_key = false
   where w.position ${among("$1", "bigint")} and w.state in ('ready', 'scheduled', 'behind')
  returning w.position, w.digest, w.stored_at, w.attempts, w.queue, w.tenant, w.producer, w.message_id, w.fingerprint,
            w.fingerprint_mode
)
select json_agg(g)::text as discarded from gone g`;

const noteDiscardedSql = `
insert into inbox.quarantine
  (position, digest, status, first_failed_at, attempts, payload_bytes, queue, tenant, producer, message_id, fingerprint,
   fingerprint_mode, code, error, error_shape, error_group, decision_id, decided_at)
select g.position, g.digest, 'discarded', g.stored_at, g.attempts, 0, g.queue, g.tenant, g.producer, g.message_id, g.fingerprint,
       g.fingerprint_mode, 'erased', 'erased', 'erased', 'erased', $1::text::bigint, clock_timestamp()
  from json_populate_recordset(null::inbox.waiting, $2::text::json) g`;

/** Key and type can tell something about a person, too. */
const eraseBodies = (which: string): string => `
update inbox.waiting e
   set payload = null, headers = '{}', payload_key_id = null, message_key = null, message_type = null, last_error = null
 where ${which} and ${hasBody}
returning 1`;

const eraseEntries = (which: string): string => `
update inbox.quarantine e
   set original_payload = null, original_headers = null, original_key_id = null, payload_bytes = 0, raw_identity = null,
       error = 'erased', error_shape = 'erased', message_key = null, message_type = null, repaired_headers = null,
       repaired_payload = null, repaired_key_id = null
 where ${which} and ${hasReason}
returning 1`;

/** By primary keys. */
const eraseBodiesSql = eraseBodies(`e.position ${among("$1", "bigint")}`);
const eraseEntriesSql = eraseEntries(`e.id ${among("$1", "bigint")}`);

/** The rows stay, so that a repeat does not bring the message back. */
const eraseHistory = (which: string): string => `
update inbox.inbox_history e
   set payload = null, headers = null, payload_key_id = null, message_key = null, message_type = null, message_time = null
 where ${which}
returning 1`;

/** By primary key. See `Targets.ignored` for parameters 2 and 3, and `Targets.applied` for 4. */
const eraseHistorySql = eraseHistory(`e.digest ${among("$1")} and e.headers is not null
   and ($2::text is null or e.outcome = 'ignored' and ${hexOf("e.digest")} || e.fingerprint_mode ${among("$2", "text")}
        or e.digest ${among("$3")} and (e.outcome = 'applied' or strpos(e.fingerprint_mode, '/(scope)') = 0))
   and (e.outcome <> 'applied' or ${hexOf("e.digest")} || encode(e.fingerprint, 'hex') ${among("$4", "text")}
        or ${hexOf("e.digest")} not in (select left(a, 32) from unnest($4::text::text[]) a))`);

/** A resend could otherwise copy a body between the look for unsent effects and the erasure. */
const lockEffectHistorySql = `select from inbox.inbox_history e where ${isKeptEffect} order by e.digest for update`;

/** By primary key. A duplicate request then gets the answer of a message without a response. */
const eraseResponseSql = `delete from inbox.response r where r.digest ${among("$1")} returning 1`;

/** A scan. A repair may have changed the message's digest. */
const eraseAttemptsSql = `
update inbox.attempt a set error = 'erased'
 where (${amongSiblings("a.digest", "$1")} or a.awaited ${among("$1")}) and a.error <> 'erased' returning 1`;

/** Scans: this is done rarely. */
const eraseEffectsSql = [
  eraseBodies(`${isEffect} and e.state = 'discarded'`),
  eraseEntries(isEffect),
  `
update inbox.attempt e set result = case when e.outcome = 'failed' then e.result end, error = null
 where ${isEffect} and ${hasAnswer}
returning 1`,
];

/** Relays report the last error of each destination. By the new mark, a running relay learns that it must forget the text: see `reportDestinations`. */
const eraseReportsSql = `
update inbox.worker w
   set report = w.report || jsonb_build_object('erased', $3::text)
                || case when w.report -> 'lastError' is null then '{}' else '{"lastError": "erased"}' end::jsonb
 where (w.id, w.queue) in (select o.id, o.queue from inbox.worker o
                            where o.queue in (select e.queue from inbox.attempt e where ${isEffect} and e.outcome <> 'sent')
                            order by o.id, o.queue for update)`;

/** A decision about many entries keeps its filter, which may quote an error or name a key. */
export const eraseFilters = (ids: string): string => `
update inbox.decision d
   set subject = d.subject || (select jsonb_object_agg(f, 'erased'::text) from unnest('{text,key}'::text[]) f where d.subject -> f is not null)
 where coalesce(d.subject -> 'text', d.subject -> 'key') is not null and d.id ${ids}`;

/** A scan of quarantine. */
const eraseFiltersSql = eraseFilters(
  `in (select e.decision_id from inbox.quarantine e where e.id ${among("$3", "bigint")} or ${isEffect})`,
);

/**
 * Erases everything that the tables hold of a message except that it was there, and records who decided it. Rejects with
 * `identity-unknown`, or with `decision-needs` if the message or one of its effects is still to be processed.
 */
export async function erase(store: StoreCore, request: EraseRequest, decider: Decider): Promise<Erased> {
  const inHand = inHandOfCaller(store.schema);
  if (inHand?.items.some(({ digest }) => digest === request.digest) === true)
    throw new InboxError(
      "decision-needs",
      "A handler cannot erase its own message. Erase it after the commit.",
    );
  return erasing(store, async (connection) => {
    const erased = await eraseIn(connection, { ...request, inHand }, decider);
    return request.dryRun ? undone(erased) : erased;
  });
}

/** Runs the transaction of an erasure. For 30 seconds, it begins again if it does not get a lock: see `lockTargets`. */
export const erasing: typeof transaction = async (store, work) => {
  for (const end = performance.now() + 30_000; ;)
    try {
      return await transaction(store, work);
    } catch (error) {
      if (!hasCode(error, "55P03") || performance.now() > end) throw error;
    }
};

async function eraseIn(
  connection: Connection,
  { consumer, identity, digest, discard, effects, inHand }: EraseRequest & Pick<Start, "inHand">,
  decider: Decider,
): Promise<Erased> {
  const reachesHistory = await mayEraseHistory(connection);
  const digests = new Set([digest]);
  for (const table of ["inbox.ledger", "inbox.attempt", ...(reachesHistory ? ["inbox.inbox_history"] : [])])
    for (const row of await connection.rows<{ digest: string }>(siblingsSql(table), [digest, identity.id]))
      digests.add(row.digest);
  for (const row of await connection.rows<{ digest: string }>(repairedSql, [digest])) digests.add(row.digest);
  // A history may outlast the time of an effect's request. Other tenants and consumers may use the same id.
  const stored = await namedEffects(connection, reachesHistory, effects);
  const timeless = stored.filter(
    ({ hasTime, tenant, producer, isOfConsumer }) =>
      !hasTime &&
      ["", identity.tenant].includes(tenant) &&
      (!isOfConsumer || producer === familyOf(consumer)),
  );
  const start = { digests: [...digests], entries: [], effects: timeless.map((one) => one.digest) };
  const chain = await lockChain(connection, { ...start, reachesHistory, discard, inHand }, effects);
  const { targets, locked, linked, unsent, passedOn, own } = chain;
  const known = await connection.rows(knownSql, [digest]);
  const kept = reachesHistory ? await connection.rows(keptSql, [digest]) : [];
  if (known.length + kept.length + locked.entries.length + locked.bodies.length === 0) {
    throw new InboxError(
      "identity-unknown",
      `${JSON.stringify(consumer)} knows no message ${JSON.stringify(identity.id)} from this producer and tenant.`,
    );
  }
  const isOpen = locked.entries.some(({ open }) => open);
  if ((isOpen || locked.bodies.some(({ waits }) => waits)) && !discard) {
    const effect = passedOn.get(locked.bodies.find((one) => !one.isDiscarded)?.digest ?? "")?.via.at(-1);
    throw new InboxError(
      "decision-needs",
      `The message ${effect ? `of its effect ${nameOf(effect)} ` : ""}${isOpen ? "is in quarantine" : "is waiting"} and needs its payload. To erase it and never process it, ` +
        "add --discard, or discard: true.",
    );
  }
  refuseOtherEffects(effects, [...own, ...stored.filter((one) => !one.hasContent)]);
  if (unsent.length > 0) {
    throw new InboxError(
      "decision-needs",
      `${unsent.length} effects of the message are not sent yet: ${showList(unsent.map(nameOf))}. Wait until they are, or cancel or discard them.`,
    );
  }
  const decided = { kind: "erase", queue: consumer, subject: { ...identity }, matched: 1 };
  const decision = await insertDecision(connection, decider, decided);
  const doubtful = new Map(linked.flatMap((one) => one.doubtful).map((one) => [nameOf(one), one]));
  const doubtfulEffects = [...doubtful.values()].map(({ destination, id }) => ({ destination, id }));
  return {
    ...(await eraseLocked(connection, { ...targets, decision }, locked)),
    ...(doubtful.size > 0 && (effects ? { dismissedEffects: doubtfulEffects } : { doubtfulEffects })),
    ...(!reachesHistory && { lacksHistoryRights: true }),
  };
}

/** What to erase. Each statement runs once for all of it. */
export interface Targets {
  /** Of messages. */
  readonly digests: readonly string[];
  /** Entries of quarantine that have no message's id, or are conflicts. */
  readonly entries: readonly string[];
  /** The digests of effects, besides those whose ids follow from the messages. */
  readonly effects: readonly string[];
  readonly reachesHistory: boolean;
  /** Without ids, several events may be applied under one digest. A digest that begins one of these loses only the fingerprints that follow it here. */
  readonly applied?: readonly string[];
  /**
   * Ignored events that a vendor has given one id keep that id in the history. If this is set, only those with these digests and
   * fingerprint modes are erased.
   */
  readonly ignored?: readonly string[];
}

/** The rows of messages that this transaction has locked. */
export interface Locked {
  readonly entries: readonly Entry[];
  readonly bodies: readonly Body[];
}

/**
 * Locks the rows of messages against workers and decisions, in their order. Workers lock a slot first, and relays lock a history in the order
 * of their effects. So each later lock of the erasure gives way before PostgreSQL looks for a deadlock.
 */
async function lockTargets(connection: Connection, targets: Start): Promise<Locked> {
  const [digests, unnamed] = [hexArray(targets.digests), numberArray(targets.entries)];
  const entries = await connection.rows<Entry>(lockEntriesSql, [digests, unnamed]);
  const isUnnamed = new Set(targets.entries);
  const positions = [entries, entries.filter(({ id }) => isUnnamed.has(id))].map(positionsOf);
  const bodies = await connection.rows<Body>(lockBodiesSql, [digests, ...positions]);
  void connection.rows("set local lock_timeout = '200ms'");
  const discarded = bodies.flatMap(({ position, isDiscarded }) => (isDiscarded ? [] : position));
  if (targets.discard) await lookAgain(connection, discarded);
  return { entries, bodies };
}

type Start = Targets & { readonly discard: boolean; readonly inHand: InHand | undefined };

/**
 * Locks messages, and follows their effects. The message that a route destination has made of an effect is erased as a message, together
 * with that effect, and so are its own effects, and so on. But such a message may be a job for all customers. So its effect is doubtful, and
 * is followed only if the operator has chosen it, if the message would be discarded, has sent several effects to one destination, or leads
 * to its own destination again.
 */
export async function lockChain(
  connection: Connection,
  start: Start,
  named: readonly ErasedEffect[] | undefined,
) {
  const chosen = new Set([...start.effects, ...(named ?? []).map(nameOf)]);
  const [given, held] = [new Set(start.digests), new Set(start.inHand?.items.map(({ digest }) => digest))];
  // Each passed-on message, with the messages that have requested its effect, and the effects that lead to it.
  const found = new Map<string, { messages: readonly string[]; via: readonly StoredEffect[] }>();
  const jobs = new Set<StoredEffect>();
  const doubt = (one: StoredEffect | undefined): void => {
    if (one !== undefined && !chosen.has(one.digest) && !chosen.has(nameOf(one))) jobs.add(one);
  };
  void connection.rows("set local lock_timeout = '5s'");
  // Workers and relays go on meanwhile, so only a round that finds nothing new is complete.
  for (;;) {
    const count = found.size + jobs.size;
    const passedOn = new Map(found.entries().filter(([, { via }]) => !via.some((one) => jobs.has(one))));
    const message = { ...start, digests: [...given, ...passedOn.keys()] };
    const locked = await lockTargets(connection, message);
    const linked = await linkedEffects(connection, message, named);
    const targets = { ...message, effects: [...start.effects, ...linked.flatMap((one) => one.effects)] };
    if (start.reachesHistory) await connection.rows(lockEffectHistorySql, effectValues(targets));
    const unsent = [...(await connection.rows<UnsentEffect>(unsentSql, effectValues(targets)))];
    const own = await storedEffects(connection, targets);
    const requesters = new Map(linked.flatMap((one) => one.effects.map((effect) => [effect, one.messages])));
    for (const { digest, isDiscarded } of start.discard ? locked.bodies : [])
      if (!isDiscarded) doubt(found.get(digest ?? "")?.via.at(-1));
    const sentTo = new Set<string>();
    for (const effect of own) {
      const messages = effect.isDerived ? [effect.id.slice(0, 32)] : (requesters.get(effect.digest) ?? []);
      const via = found.get(messages[0] ?? "")?.via ?? [];
      for (const one of via) if (one.destination === effect.destination) doubt(one);
      if (sentTo.size === sentTo.add(`${messages[0]} ${effect.destination}`).size) doubt(via.at(-1));
      for (const digest of effect.passedOn ?? [])
        if (held.has(digest)) unsent.push(...(start.inHand!.entersHistory ? [effect] : []));
        else if (!given.has(digest) && !found.has(digest))
          found.set(digest, { messages, via: [...via, effect] });
    }
    if (found.size + jobs.size > count) continue;
    for (const { messages, via } of found.values())
      if (via.findIndex((one) => jobs.has(one)) === via.length - 1)
        linked.push({ messages, effects: [], doubtful: via.slice(-1) });
    return { targets, locked, linked, unsent, passedOn, own };
  }
}

type StoredEffect = Readonly<
  Record<"digest" | "tenant" | "producer" | "destination" | "id", string> &
    Record<"hasContent" | "hasTime" | "isNamed" | "isDerived" | "isOfConsumer", boolean> &
    Record<"passedOn", readonly string[] | undefined>
>;

/** What the tables have of the targets' effects, and of those with these names. It locks nothing. */
export async function storedEffects(
  connection: Connection,
  targets: Omit<Targets, "entries">,
  named: readonly ErasedEffect[] = [],
): Promise<readonly StoredEffect[]> {
  if (targets.digests.length + targets.effects.length + named.length === 0) return [];
  const names = [named.map(({ destination }) => destinationQueue(destination)), named.map(({ id }) => id)];
  return connection.rows(storedEffectsSql(targets.reachesHistory), [
    ...effectValues(targets),
    ...names.map((one) => textArray(one)),
  ]);
}

/**
 * The effects of messages, for each transaction. An effect with an id of its own is tied to its message only by the time of that transaction.
 * If that fits other messages too, the effect is doubtful unless the operator has `named` it. An erasure never passes over a doubtful effect
 * in silence: it reports each as left, or as dismissed if the operator has answered with a list, which may be empty.
 */
async function linkedEffects(
  connection: Connection,
  { digests, reachesHistory }: Pick<Targets, "digests" | "reachesHistory">,
  named: readonly ErasedEffect[] | undefined,
): Promise<(Record<"messages" | "effects", readonly string[]> & { doubtful: StoredEffect[] })[]> {
  const near = reachesHistory ? await requestedNear(connection, digests) : [];
  const requested = [...(await requestedWith(connection, digests)), ...near];
  const shared = requested.flatMap((one) => (one.isShared ? one.effects : []));
  const rows = await storedEffects(connection, { digests: [], effects: shared, reachesHistory }, named);
  const stored = Map.groupBy(rows, ({ digest }) => digest);
  // A passed-on message that keeps nothing may still have effects.
  const passed = rows.flatMap((one) => one.passedOn ?? []);
  const leads = new Set(await withEffects(connection, passed));
  const isTarget = new Set(digests);
  const mayHold = ({ hasContent, passedOn }: StoredEffect): boolean =>
    passedOn?.some((one) => !isTarget.has(one) && (hasContent || leads.has(one))) ?? hasContent;
  return requested.map(({ messages, tenants, effects, isShared }) => {
    if (!isShared) return { messages, effects, doubtful: [] };
    const possible = effects
      .flatMap((digest) => stored.get(digest) ?? [])
      .filter(({ tenant }) => !tenant || tenants.includes("") || tenants.includes(tenant));
    const doubtful = possible.filter((one) => mayHold(one) && !one.isDerived && !one.isNamed);
    return { messages, effects: possible.flatMap((one) => (one.isNamed ? one.digest : [])), doubtful };
  });
}

/** What the tables have under these names, of any tenant and producer. */
export const namedEffects = (
  connection: Connection,
  reachesHistory: boolean,
  named: readonly ErasedEffect[] | undefined,
): Promise<readonly StoredEffect[]> =>
  storedEffects(connection, { digests: [], effects: [], reachesHistory }, named);

/** An effect as `--effect` takes it. */
export const nameOf = ({ destination, id }: ErasedEffect): string => printable(`${destination}/${id}`);

/** Throws `invalid-option` if a named effect is not among those that may be erased. */
export function refuseOtherEffects(
  named: readonly ErasedEffect[] | undefined,
  fitting: readonly ErasedEffect[],
): void {
  const others = new Set(named?.map(nameOf)).difference(new Set(fitting.map(nameOf)));
  if (others.size > 0)
    throw invalidOption(
      `These effects are unknown, or belong to other messages: ${showList([...others])}. Nothing was erased.`,
    );
}

/** A role that was made for an earlier release may have no rights on the history. */
export const mayEraseHistory = (connection: Connection): Promise<boolean> =>
  onlyValue(connection.rows(historyRightsSql));

const effectValues = ({ digests, effects }: Omit<Targets, "entries">): string[] => [
  hexArray(digests),
  hexArray(effects),
];

/** Discards those of the locked messages that are not processed yet, and erases all of them. None of their effects may be unsent. */
export async function eraseLocked(
  connection: Connection,
  targets: Targets & { readonly decision: string },
  { entries, bodies }: Locked,
): Promise<Erased> {
  const { decision, digests, ignored, applied = [] } = targets;
  const open = entries.filter((entry) => entry.open);
  const waiting = bodies.filter(({ waits }) => waits);
  if (open.length > 0) await connection.rows(discardEntriesSql, [decision, idsOf(open)]);
  if (waiting.length > 0) {
    const discarded = await onlyValue(connection.rows(discardWaitingSql, [positionsOf(waiting)]));
    await connection.rows(noteDiscardedSql, [decision, discarded]);
    const positions = waiting.map(({ position }) => position);
    await lookAgain(connection, positions);
  }
  const count = async (sql: string, values: readonly unknown[]): Promise<number> =>
    (await connection.rows(sql, values)).length;
  const named = effectValues(targets);
  let erasedEffects = 0;
  for (const sql of eraseEffectsSql) erasedEffects += await count(sql, named);
  await connection.rows(eraseFiltersSql, [...named, idsOf(entries)]);
  const inHistory = hexArray([...digests, ...(ignored ?? []).map((name) => name.slice(0, 32))]);
  const history = targets.reachesHistory
    ? (await count(eraseHistorySql, [
        inHistory,
        ignored && textArray(ignored),
        hexArray(digests),
        textArray(applied),
      ])) + (await count(eraseHistory(isKeptEffect), named))
    : 0;
  const erased = {
    bodies: await count(eraseBodiesSql, [positionsOf(bodies)]),
    quarantine: await count(eraseEntriesSql, [idsOf(entries)]),
    responses: await count(eraseResponseSql, [hexArray(digests)]),
    attempts: await count(eraseAttemptsSql, [
      hexArray([...digests, ...entries.flatMap(({ failedAs }) => failedAs ?? [])]),
    ]),
    effects: erasedEffects,
    ...(history > 0 && { history }),
  };
  // Last, because a relay's next report waits for the commit.
  await connection.rows(eraseReportsSql, [...named, decision]);
  return erased;
}

interface UnsentEffect extends ErasedEffect {
  /** `undefined` in a bundle. */
  readonly digest: string | undefined;
}

interface Entry {
  readonly id: string;
  readonly position: string;
  readonly open: boolean;
  readonly isGivenBack: boolean;
  /** The digest under which its attempts were recorded. A conflict has had no attempt. */
  readonly failedAs: string | undefined;
  readonly isConflict: boolean;
  /** Those of the messages that it belongs to, with spaces between them. */
  readonly digests: string;
}

interface Body {
  readonly position: string;
  readonly waits: boolean;
  readonly isDiscarded: boolean;
  readonly digest: string | undefined;
}

const idsOf = (entries: readonly Entry[]): string => numberArray(entries.map(({ id }) => id));

const positionsOf = (rows: readonly { readonly position: string }[]): string =>
  numberArray(rows.map(({ position }) => position));
