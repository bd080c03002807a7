import { storableKey } from "../../message/check-message.ts";
import { scopeIn } from "../../message/id-scope.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Identity } from "../../message/message.ts";
import { textSearch, type SearchedBody } from "../../message/text-search.ts";
import { hexArray, textArray } from "../array.ts";
import type { InHand } from "../built-work.ts";
import { query, transaction, type StoreCore } from "../connection.ts";
import { effectHistorySources, scanHistory } from "../history/find-history.ts";
import { unreadableBy, type HistoryEntry, type Unreadable } from "../history/history-row.ts";
import { comparable } from "../safe-text.ts";
import { storedBody, type Body, type BodyRow } from "../sealer.ts";
import { textSieve, type TextSieve } from "../text-sieve.ts";
import { among, hexOf } from "../digest-sql.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { unkeptTo } from "../queue/route-names.ts";
import { hasAnswer, hasBody } from "./stored-effects.ts";
import { bareTimersAmong } from "./waiting-timers.ts";
import { decodeJsonValue } from "../../message/formats/json-value.ts";
import { hasValue, soughtValue } from "../decoded-values.ts";

/** Which messages to erase. Give at least one part. All that are given must match. */
export interface EraseSearch {
  /** A text in the payload, the headers or the key, in upper or lower case. It does not match inside a longer address, number or word. */
  readonly text?: string | undefined;
  /** The whole key. With the store of a consumer that has `decodeJsonValues`, also the key that its handler sees. */
  readonly key?: string | undefined;
  /** The tenant. */
  readonly tenant?: string | undefined;
}

/** A schema, and the names under which it keeps the consumer's messages. */
export interface Place {
  readonly store: StoreCore;
  readonly names: readonly string[];
  /** The names of the consumer's corrections. */
  readonly corrections: readonly string[];
  /** False if only the detours of other schemas are searched here. */
  readonly isWhole: boolean;
  readonly reachesHistory: boolean;
  /** Whether the consumer's module says that it decodes ids and keys. */
  readonly decodes: boolean;
  /** Set if a handler has called the erasure. Its transaction has locked these messages, and waits for the erasure. */
  readonly inHand?: InHand | undefined;
}

/** A message, an effect, or an entry of quarantine. A conflict matches by itself, because it may be another customer's event. */
export interface Match {
  readonly queue: string;
  /** `undefined`: an entry without an id, a conflict, one of `ignored`, or an effect in a bundle. */
  readonly digest: string | undefined;
  /** The digest of the message whose body it is. */
  readonly owner?: string | undefined;
  /** Its digests in corrections, which keep no key, but may have requested effects. Under a former name, the id may be another event's. */
  readonly copies?: readonly string[];
  /** Of the rows in the queue and in quarantine that have matched. Another event may wait under the same digest. */
  readonly positions?: readonly string[];
  /** See `Targets.ignored`. */
  readonly ignored?: string;
  /** See `Targets.applied`. */
  readonly applied?: readonly string[];
  readonly entry?: string | undefined;
  readonly id: string | undefined;
}

/** The digests of messages, and of their copies. */
export const digestsOf = (messages: readonly Match[]): readonly string[] => [
  ...new Set(
    messages.flatMap(({ digest, copies = [] }) => (digest === undefined ? [] : [digest, ...copies])),
  ),
];

/** What a search has found in one place. */
export interface Matches {
  /** By digest, by the number of the entry, or by `ignored`. */
  readonly messages: Map<string, Match>;
  /** Those that match by themselves. */
  readonly effects: Map<string, Match>;
  /** Errors that quote the text, as they are stored, and whose they are. One error may fail a batch, so the message may be another customer's. */
  readonly errors: { readonly error: string; readonly of: string }[];
  /** All that have the text, if only inside a longer address, number or word. */
  readonly containing: Map<string, Match>;
  /** The ids of the messages in the caller's hand that match, and of which something outlasts its commit. */
  readonly inHand: Set<string>;
  /** The stored keys that have matched once they were decoded. */
  readonly encodedKeys: Set<string>;
  /** The ids of the messages that would match if the consumer were known to decode. */
  readonly undecoded: Set<string | undefined>;
  readonly unreadable: Record<"keyMissing" | "damaged" | "notText", number>;
}

const name = 'e.queue, e.tenant, e.producer, e.message_id as id, e.message_key as "key"';
const isConflict =
  "(e.state in ('quarantined', 'discarded') and e.last_code is not distinct from 'payload-conflict')";

/**
 * One scan of each table, in one snapshot, so that no row slips past while it moves from one table to another. It leaves out what is erased,
 * and the effects of other consumers. An encrypted body belongs to `owner`.
 */
const rowsSql = `
declare to_erase no scroll cursor for
select r.queue, r.tenant, r.producer, r.id, r.key, ${hexOf("r.digest")} as digest, ${hexOf("r.owner")} as owner, r.entry::text as entry,
       r.headers, encode(r.payload, 'hex') as "payloadHex", r.key_id as "keyId", r.note, r.error, r.position::text as position
  from (select ${name}, case when not ${isConflict} then e.digest end as digest, e.digest as owner, e.headers, e.payload, e.payload_key_id as key_id, null as note, e.last_error as error,
               case when e.digest is null or ${isConflict} then (select max(q.id) from inbox.quarantine q where q.position = e.position) end as entry, e.position
          from inbox.waiting e
         where e.payload is not null or e.headers <> '{}' or coalesce(e.last_error, e.message_key, e.message_type) is not null
        union all
        select ${name}, coalesce(e.repaired_digest, case when e.code <> 'payload-conflict' then e.digest end), b.*, e.id, e.position
          from inbox.quarantine e
         cross join lateral (values (e.digest, e.original_headers, e.original_payload, e.original_key_id, e.raw_identity, e.error),
                                    (e.repaired_digest, e.repaired_headers, e.repaired_payload, e.repaired_key_id, null, null)) b
         where e.error <> 'erased' or e.original_headers is not null
        union all
        select e.consumer, m.tenant, m.producer, m.message_id, null, e.digest, e.digest, e.headers, e.body, e.payload_key_id, null, null, null, null
          from inbox.response e left join lateral (select m.* from inbox.ledger m where m.digest = e.digest limit 1) m on true
        union all
        select e.queue, e.tenant, e.producer, e.message_id, null, coalesce(e.digest, e.awaited), null, null, null, null,
               case when e.outcome <> 'failed' then e.result end, e.error, null, null
          from inbox.attempt e where e.error <> 'erased' or e.result is not null and e.outcome <> 'failed'
        union all
        select e.of_consumer, null, null, null, null, null, null, null, null, null, null, e.error, null, null from inbox.replay e where e.error <> 'erased'
        union all
        select b.queue, e.tenant, e.producer, e.id, e.key, null, null, e.headers, decode(e.payload, 'base64'), null, null, null, null, null
          from inbox.effect_bundle b
         cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[], b.keys::text[], b.headers::text[], b.payloads::text[])
               as e (tenant, producer, id, key, headers, payload)) r
 where (r.queue ${among("$1", "text")}
        or $2::boolean and starts_with(r.queue, '>')
           and r.producer not in (select k.consumer from inbox.retention k where k.consumer not ${among("$1", "text")}))
   and ${hasValue("r.key", "$3", "r.queue")} and ($4::text is null or r.tenant = $4::text)`;

interface Row extends Match, Omit<BodyRow, "headers"> {
  readonly tenant: string | undefined;
  readonly producer: string | undefined;
  readonly key: string | undefined;
  readonly headers: string | undefined;
  /** What came in place of an id, or the answer of a destination. */
  readonly note: string | undefined;
  readonly error: string | undefined;
  readonly position: string | undefined;
}

/** Finds all that matches in one place. It locks nothing. */
export async function findToErase(place: Place, { text, key, tenant }: EraseSearch): Promise<Matches> {
  const { store, names } = place;
  const unreadable = { keyMissing: 0, damaged: 0, notText: 0 };
  const found: Matches = {
    messages: new Map(),
    effects: new Map(),
    errors: [],
    containing: new Map(),
    inHand: new Set(),
    encodedKeys: new Set(),
    undecoded: new Set(),
    unreadable,
  };
  const held = new Map(place.inHand?.items.map(({ digest, message }) => [digest, message]));
  // Errors are erased by their text, so erasing one of these would wait for the caller. Each maps to the id of its message.
  const lockedErrors = new Map<string, string>();
  let searched: Match | undefined;
  const onPart = () =>
    searched && found.containing.set(searched.digest ?? searched.entry ?? searched.id ?? "", searched);
  const search = text === undefined ? undefined : textSearch(text, onPart);
  const sieve = text === undefined ? undefined : textSieve(text);
  const lookIn = (body: SearchedBody, match: Match | undefined) => ((searched = match), search!(body));

  const copiesOf = (identity: Identity): readonly string[] =>
    place.corrections.map((name) => identityDigest(name, identity));

  function add(name: string, match: Match, position?: string): void {
    const { positions = [], applied = [] } = found.messages.get(name) ?? {};
    found.messages.set(name, {
      ...match,
      positions: positions.concat(position ?? []),
      applied: applied.concat(match.applied ?? []),
    });
  }

  async function quotes(stored: string | undefined, match: Match): Promise<boolean> {
    if (search === undefined || stored === undefined) return false;
    const payload = await store.sealer.openText(stored);
    if (payload === stored || !payload.startsWith("(encrypted with the payload key "))
      return lookIn({ payload }, match) === "found";
    unreadable.keyMissing++;
    return false;
  }

  /** Whether a message has the key, if one is sought. */
  function hasKey({ id, key: stored }: Pick<Row, "id" | "key">): boolean {
    if (key === undefined || stored === key || stored === storableKey(key)) return true;
    if (stored === undefined || decodeJsonValue(stored) !== key) return false;
    if (place.decodes) found.encodedKeys.add(stored);
    else found.undecoded.add(id);
    return place.decodes;
  }

  /** Whether the text is the decoded id of a message. */
  function hasDecodedId(id: string | undefined): boolean {
    if (id === undefined || decodeJsonValue(id) !== text) return false;
    if (!place.decodes) found.undecoded.add(id);
    return place.decodes;
  }

  async function matches(
    row: Pick<Row, "id" | "key">,
    open: () => Promise<Body | Unreadable>,
    match?: Match,
  ): Promise<boolean> {
    if (search === undefined || row.id === text || lookIn({ payload: row.key ?? null }, match) === "found")
      return true;
    const body = await open();
    if (body === "key-missing" || body === "damaged") unreadable[body === "damaged" ? body : "keyMissing"]++;
    if (typeof body === "string") return false;
    const result = lookIn({ ...body, headers: { ...body.headers, ":delivery": body.delivery ?? "" } }, match);
    if (result === "not-text") unreadable.notText++;
    return result === "found";
  }

  async function look(row: Row): Promise<void> {
    const { queue, digest, owner, entry, id, error } = row;
    const isEffect = queue.startsWith(">");
    const [of, match] = [digest ?? entry, { queue, digest, owner, entry, id }];
    const isMatch =
      (await matches(row, () => bodyOf(store, row), match)) ||
      (await quotes(row.note, match)) ||
      (!isEffect && hasDecodedId(id));
    const wasContaining = of === undefined || found.containing.has(of);
    const isQuoted = await quotes(error, match);
    // An error that has the whole text is erased, so it does not make its message a skipped one.
    if (isQuoted && !wasContaining) found.containing.delete(of);
    if (digest !== undefined && held.has(digest)) {
      // The commit deletes the row that waits, but neither an attempt nor an entry of quarantine.
      const waits = owner !== undefined && entry === undefined;
      if (waits && error !== undefined) lockedErrors.set(error, held.get(digest)!.id);
      if (!waits && (isMatch || isQuoted)) found.inHand.add(held.get(digest)!.id);
    } else if (isEffect && (isMatch || isQuoted)) found.effects.set(of ?? `${queue}/${id}`, match);
    else if (of !== undefined && (isMatch || (isQuoted && digest === undefined)))
      add(of, match, row.position);
    else if (error !== undefined && (isMatch || isQuoted)) found.errors.push({ error, of: of ?? error });
  }

  await transaction(store, async (connection) => {
    await connection.rows(rowsSql, [
      textArray(names),
      place.isWhole,
      soughtValue(store, storableKey(key), "all"),
      comparable(tenant),
    ]);
    for (let rows; (rows = await connection.rows<Row>("fetch forward 100 from to_erase")).length > 0;)
      for (const row of rows) if (hasKey(row)) await look(row);
  });
  for (const message of place.inHand?.entersHistory === true ? held.values() : []) {
    const isChosen = (tenant ?? message.tenant) === message.tenant && hasKey(message);
    const body = { payload: message.bytes, headers: message.headers };
    if (isChosen && (await matches(message, () => Promise.resolve(body)))) found.inHand.add(message.id);
  }
  // Last, because a message that was waiting may be there by now.
  for (const queue of place.reachesHistory ? names : [])
    for await (const { entries } of scanHistory(
      store,
      { consumer: queue, key, tenant },
      { bodies: !!search, sieve, decoding: "all" },
    ))
      for (const entry of entries) {
        const { digest, messageId: id, outcome } = entry.row;
        const { mode, digest: print } = entry.fingerprint;
        const named = { queue, digest, id, key: entry.row.key };
        if (!hasKey(named)) continue;
        if (!(await matches(named, () => entry.open(), named)) && !hasDecodedId(id)) continue;
        const applied = outcome === "applied" ? [digest + print] : [];
        // It was ignored or applied before.
        if (held.has(digest)) found.inHand.add(id);
        // A fingerprint by bytes stores no scope, so the id may be another event's too.
        else if (outcome === "applied" || (scopeIn(mode) === undefined && mode !== "b"))
          add(digest, { queue, digest, id, copies: copiesOf({ ...entry.row, id }), applied });
        else found.messages.set(digest + mode, { queue, digest: undefined, ignored: digest + mode, id });
      }
  if (place.reachesHistory && place.isWhole)
    for await (const entry of effectsInHistories(place, { key, tenant }, sieve)) {
      const { digest, destination, messageId: id } = entry.row;
      const match = { queue: destinationQueue(destination!), digest, id };
      if (await matches({ id, key: entry.row.key }, () => entry.open(), match))
        found.effects.set(digest, match);
    }
  // Every timer of a tenant matches, but one that only repeats ids has nothing to erase.
  if ((text ?? key) === undefined)
    for (const digest of await bareTimersAmong(place, digestsOf([...found.effects.values()])))
      found.effects.delete(digest);
  for (const { error, of } of found.errors)
    if (lockedErrors.has(error) && !found.messages.has(of)) found.inHand.add(lockedErrors.get(error)!);
  // Another row of the same message may have had the text.
  if (key === undefined) for (const { id } of found.messages.values()) found.undecoded.delete(id);
  return { ...found, errors: found.errors.filter(({ error }) => !lockedErrors.has(error)) };
}

const otherConsumersSql = `select k.consumer from inbox.retention k where k.consumer not ${among("$1", "text")}`;
const ofRoutes = `from inbox.declared_route d where d.consumer ${among("$2", "text")}`;

/**
 * By scans. An effect with an id of its own does not name its message, so only its time tells: the histories were whole
 * then, or have all messages of its transaction. Only that last question reads the ledger. If a consumer has never had a route (`$4`),
 * only an effect's own key counts.
 */
const withoutKeySql = `
with untraced as materialized (
select distinct coalesce(f.requested_at, e.at) as at from (select e.consumer as queue, null as producer, null as id, e.digest, e.answered_at as at, false as has_key from inbox.response e
             union all select e.queue, e.producer, e.message_id, coalesce(e.digest, e.awaited), e.at, false from inbox.attempt e where ${hasAnswer}
             union all select e.queue, e.producer, e.message_id, e.digest, e.stored_at, true from inbox.waiting e where starts_with(e.queue, '>') and ${hasBody}
             union all select b.queue, e.producer, e.id, null, b.requested_at, true
                         from inbox.effect_bundle b cross join unnest(b.producers::text[], b.ids::text[]) as e (producer, id)
             union all select e.consumer, e.producer, e.message_id, e.digest, e.handled_at, true from inbox.inbox_history e
                        where e.consumer >= '>' and e.consumer < '?' and e.headers is not null) e
  left join inbox.effect f on f.digest = e.digest
 where coalesce(f.requested_at, e.at) <= (select coalesce(max(${unkeptTo}), 'infinity') ${ofRoutes})
   and (e.queue ${among("$1", "text")} or starts_with(e.queue, '>') and e.producer not in (${otherConsumersSql}))
   and not exists (select from unnest($3::text::uuid[]) o (digest) where o.digest = e.digest)
   and not exists (select from inbox.message m where m.digest = e.digest and m.processed_at is null offset 0)
   and not exists (select from inbox.inbox_history h
                    where h.digest = case when starts_with(e.queue, '>') then substring(e.id from '^([0-9a-f]{32})-[0-9]+$')::uuid else e.digest end offset 0)
   and not ($4::boolean and not exists (select ${ofRoutes}) and not exists (select from inbox.ledger m where m.consumer ${among("$1", "text")})
            and (e.has_key or exists (select from inbox.inbox_history h where h.digest = e.digest offset 0)
                 or exists (select from inbox.waiting w where w.position = f.position and w.digest = e.digest offset 0)))
)
select at from untraced
except select m.processed_at from inbox.ledger m left join inbox.inbox_history h on h.digest = m.digest and h.outcome = 'applied'
        where exists (select from untraced) and m.processed_at in (select at from untraced)
          and m.consumer ${among("$1", "text")} and exists (select ${ofRoutes} and d.history_ms is not null)
        group by 1 having bool_and(h.digest is not null) limit 1`;

/**
 * By a scan of the attempts. An effect may have another key than its message, and once it has ended, only its destination's history keeps
 * that key. The effects of the messages that match (`$2`) are erased with them, or listed as doubtful.
 */
const answerWithoutKeySql = `
select 1 as one from inbox.attempt e left join inbox.effect f on f.digest = e.digest
 where starts_with(e.queue, '>') and ${hasAnswer} and e.producer not in (${otherConsumersSql})
   and ($3::text is null or e.tenant = $3::text)
   and not exists (select from unnest($2::text::uuid[]) o (digest)
                    where o.digest = coalesce(substring(e.message_id from '^([0-9a-f]{32})-[0-9]+$')::uuid, e.digest))
   and not exists (select from unnest($2::text::uuid[]) o (digest) where o.digest = e.digest)
   and not exists (select from inbox.ledger m where m.digest ${among("$2")} and m.processed_at = f.requested_at)
   and not exists (select from inbox.inbox_history h where h.digest = e.digest offset 0)
   and not exists (select from inbox.waiting w where w.position = f.position and w.digest = e.digest offset 0)
 limit 1`;

/** Whether a search for a key has passed over a response, an error, an effect or its answer, because no history has the key. `own`: the consumer's names. */
export async function hasRowsWithoutKey(
  { store, names }: Place,
  { own, tenant }: { readonly own: readonly string[]; readonly tenant: string | undefined },
  found: Matches,
): Promise<boolean> {
  const matched = hexArray(digestsOf([...found.messages.values(), ...found.effects.values()]));
  const values = [textArray(names), textArray(own), matched, store.routes?.length === 0];
  if ((await query(store, withoutKeySql, values)).length > 0) return true;
  return (
    (await query(store, answerWithoutKeySql, [textArray(names), matched, comparable(tenant)])).length > 0
  );
}

/** Yields the effects in the histories of destinations. It leaves out those of other consumers, as `rowsSql` does. */
async function* effectsInHistories(
  { store, names }: Place,
  filter: Omit<EraseSearch, "text">,
  sieve: TextSieve | undefined,
): AsyncGenerator<HistoryEntry> {
  const rows = await query<{ readonly consumer: string }>(store, otherConsumersSql, [textArray(names)]);
  const others = new Set(rows.map(({ consumer }) => consumer));
  for (const queue of new Set((await effectHistorySources(store)).map(({ consumer }) => consumer)))
    for await (const { entries } of scanHistory(
      store,
      { ...filter, destination: queue.slice(1) },
      { bodies: !!sieve, sieve },
    ))
      yield* entries.filter(({ row }) => names.includes(row.consumer) || !others.has(row.producer));
}

async function bodyOf({ sealer }: StoreCore, row: Row): Promise<Body | Unreadable> {
  const owner = { consumer: row.queue, digest: row.owner, identity: row };
  const stored = storedBody({ ...row, headers: row.headers ?? "" });
  try {
    if (row.headers !== undefined) return await sealer.open(owner, stored);
    return { payload: await sealer.openPayload(owner, stored), headers: {} };
  } catch (error) {
    return unreadableBy(error);
  }
}
