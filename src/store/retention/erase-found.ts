import { parkedTenant } from "../effects/producers.ts";
import { storableKey } from "../../message/check-message.ts";
import { digestStem } from "../../message/identity.ts";
import { textSearch } from "../../message/text-search.ts";
import { numberArray, textArray } from "../array.ts";
import { ignore } from "../../errors.ts";
import { columnOf, query, queryByIndex, transaction, undone } from "../connection.ts";
import { insertDecision, type Decider, type NewDecision } from "../quarantine/decision.ts";
import { comparable } from "../safe-text.ts";
import { textName } from "../sealer.ts";
import { among } from "../digest-sql.ts";
import { queuesSql } from "../stuck/queue-names.ts";
import type { Erased } from "./erase.ts";
import { eraseFilters, eraseLocked } from "./erase-rows.ts";
import { erasing, lockChain, type Locked } from "./lock-chain.ts";
import { followsFrom, type ErasedEffect } from "./stored-effects.ts";
import { digestsOf, type EraseSearch, type Match, type Place } from "./find-to-erase.ts";

/** Something that matches, and was not erased. */
export interface EraseLeft {
  /**
   * `unprocessed`: the message waits or is in quarantine, and `discard` was not set. `effects-unsent`: one of its effects is not sent yet.
   * `unsent`: it is such an effect. `effects-doubtful`: an effect may be this message's or another's.
   * `doubtful`: it is such an effect.
   */
  readonly reason: "unprocessed" | "effects-unsent" | "unsent" | "effects-doubtful" | "doubtful";
  /** Where it is. */
  readonly schema: string;
  /** The id of the message or the effect. */
  readonly id?: string | undefined;
  /** For a delivery without an id: its entry in quarantine. */
  readonly entry?: string | undefined;
  /** For an effect: its destination. */
  readonly destination?: string | undefined;
  /** For an `unsent` timer: when it is due. Replace its body, because a cancelled timer never does its work. */
  readonly dueAt?: Date | undefined;
}

/** The digest of the message that an effect's id follows from, if any. */
export const messageOfEffect = (id = ""): string | undefined => /^([0-9a-f]{32})-\d+$/.exec(id)?.[1];

/** `inbox rekey` may have encrypted the error again since the search. */
const isFound = (error: string): string =>
  `${textName(error)} in (select ${textName("f")} from unnest($1::text::text[]) f)`;

/** Scans. With the word `erased` alone, an entry would count as erased as a whole. */
const eraseErrorsSql = [
  `update inbox.attempt e set error = 'erased' where ${isFound("e.error")} returning 1`,
  `update inbox.waiting e set last_error = '(erased)' where ${isFound("e.last_error")} returning 1`,
  `update inbox.quarantine e set error = '(erased)', error_shape = '(erased)' where ${isFound("e.error")} returning 1`,
  `update inbox.replay e set error = 'erased' where ${isFound("e.error")} returning 1`,
];

/** What one transaction erases. */
export interface Part {
  readonly messages: readonly Match[];
  readonly effects: readonly Match[];
  readonly errors: readonly string[];
  /** The effects of all parts, by digest. */
  readonly matching: ReadonlyMap<string, Match>;
  /** See `findEffects`. */
  readonly named: readonly ErasedEffect[] | undefined;
  readonly sought: EraseSearch;
  readonly decision: NewDecision;
  readonly discard: boolean;
  readonly dryRun: boolean;
}

/** An unprocessed message that has only the id of a match may be another customer's event, so it is left out. A correction's copy has no key to match. */
function withoutOthers({ entries, bodies }: Locked, messages: readonly Match[]): Locked {
  const own = new Set(messages.flatMap(({ positions = [], copies = [] }) => [...positions, ...copies]));
  const isOther = ({ position, digest = "", isDiscarded }: Locked["bodies"][number]): boolean =>
    !isDiscarded && !own.has(position) && !own.has(digest);
  const others = new Set(bodies.filter(isOther).map(({ position }) => position));
  return {
    entries: entries.filter(({ position }) => !others.has(position)),
    bodies: bodies.filter(({ position }) => !others.has(position)),
  };
}

/** Erases a part of what was found, but for unprocessed messages, and those that must lead a second run to an effect. */
export const erasePart = (
  { store, reachesHistory, inHand }: Place,
  { messages: matches, effects, errors, matching, named, sought, decision: decided, discard, dryRun }: Part,
  decider: Decider,
): Promise<{ readonly erased: Erased } & Record<"left" | "dismissed", readonly EraseLeft[]>> =>
  erasing(store, async (connection) => {
    const entries = matches.flatMap(({ digest, entry }) => (digest === undefined ? (entry ?? []) : []));
    const ignored = matches.flatMap((one) => one.ignored ?? []);
    const start = {
      digests: digestsOf(matches),
      entries,
      effects: effects.flatMap((one) => one.digest ?? []),
    };
    const chain = await lockChain(connection, { ...start, reachesHistory, discard, inHand, sought }, named);
    const {
      targets: { digests, effects: others },
      linked: requested,
      unsent,
      passedOn,
    } = chain;
    const messages = matches.concat(
      [...passedOn].map(([digest, { via }]) => ({ queue: "", digest, id: via.at(-1)!.id, copies: [digest] })),
    );
    const locked = withoutOthers(chain.locked, messages);
    const bundled = effects.filter(({ digest }) => digest === undefined);
    const isUnsent = new Set(unsent.map(({ digest }) => digest));

    const kept = new Map<string | undefined, EraseLeft["reason"]>();
    const namesOf = (entry: (typeof locked.entries)[number]): string[] => [
      entry.id,
      ...entry.digests.split(" ").slice(entry.isConflict ? 1 : 0),
    ];
    const isLeft = ({ digest }: { readonly digest: string }): boolean => !matching.has(digest);
    const doubted = new Set(requested.flatMap((one) => (one.doubtful.some(isLeft) ? one.messages : [])));
    for (const digest of named ? [] : doubted) kept.set(digest, "effects-doubtful");
    for (const { id } of unsent) kept.set(messageOfEffect(id), "effects-unsent");
    for (const one of requested.filter((one) => one.effects.some((effect) => isUnsent.has(effect))))
      for (const digest of one.messages) kept.set(digest, "effects-unsent");
    for (const name of discard ? [] : locked.entries.filter(({ open }) => open).flatMap(namesOf))
      kept.set(name, "unprocessed");
    for (const { digest, waits } of discard ? [] : locked.bodies) if (waits) kept.set(digest, "unprocessed");
    // Only the original leads a second run to the messages of its effects, and to its copies.
    for (const [digest, link] of [...passedOn].reverse())
      for (const one of kept.has(digest) ? link.messages : [])
        kept.set(one, kept.get(digest) === "unprocessed" ? "effects-unsent" : kept.get(digest)!);
    for (const { digest, copies = [] } of messages)
      for (const copy of copies) if (kept.has(copy) && !kept.has(digest)) kept.set(digest, kept.get(copy)!);

    const going = new Set([...digests, ...entries].filter((name) => !kept.has(name)));
    const stems = new Set([...going].map(digestStem));
    const goingEntries = locked.entries.filter(
      (entry) =>
        namesOf(entry).some((name) => going.has(name)) ||
        (entry.isGivenBack && stems.has(digestStem(entry.digests))),
    );
    const positions = new Set(goingEntries.map(({ position }) => position));
    const conflicts = new Set(locked.entries.filter((one) => one.isConflict).map(({ position }) => position));
    const bodies = locked.bodies.filter(({ digest, position, waits }) =>
      digest && (waits || !conflicts.has(position)) ? going.has(digest) : positions.has(position),
    );
    const derived = chain.own.flatMap((one) => (followsFrom(one, going) ? one.digest : []));
    const targets = {
      digests: digests.filter((digest) => going.has(digest)),
      entries: entries.filter((entry) => going.has(entry)),
      effects: [...others, ...derived].filter((effect) => !isUnsent.has(effect)),
      applied: messages.flatMap((one) => one.applied ?? []),
      ignored,
      reachesHistory,
      decision: await insertDecision(connection, decider, {
        ...decided,
        matched: matches.filter((one) => one.ignored ?? going.has(one.digest ?? one.entry ?? "")).length,
      }),
    };
    const erased = await eraseLocked(connection, targets, { entries: goingEntries, bodies });
    let { attempts } = erased;
    for (const sql of errors.length > 0 ? eraseErrorsSql : [])
      attempts += (await connection.rows(sql, [textArray(errors)])).length;
    const { schema } = store;
    const doubtful = requested
      .flatMap((one) => one.doubtful.filter(isLeft))
      .map(({ destination, id }): EraseLeft => ({ reason: "doubtful", schema, destination, id }));
    const requesters = messages
      .filter((one) => digestsOf([one]).some((digest) => doubted.has(digest)))
      .map(({ id }): EraseLeft => ({ reason: "effects-doubtful", schema, id }));
    const left = [
      ...messages.flatMap(({ digest, entry, id }): EraseLeft[] => {
        const reason = (digest ?? entry) && kept.get(digest ?? entry);
        return !reason ? [] : [{ reason, schema, ...(id === undefined ? { entry } : { id }) }];
      }),
      ...unsent.map(({ destination, id, dueAt }): EraseLeft => ({
        reason: "unsent",
        schema,
        destination,
        id,
        ...(dueAt && { dueAt }),
      })),
      ...bundled.map(({ queue, id }): EraseLeft => ({
        reason: "unsent",
        schema,
        destination: queue.slice(1),
        id,
      })),
      ...(named ? [] : doubtful),
    ];
    const result = {
      erased: { ...erased, attempts },
      left,
      dismissed: named ? [...requesters, ...doubtful] : [],
    };
    return dryRun ? undone(result) : result;
  });

/** Whether a value has the text of parameter 1, or is the key of parameter 2. */
const mentions = (value: string): string =>
  `(strpos(lower((${value}) collate "default"), lower($1::text)) > 0 or ${value} = $2::text)`;

/** A scan. An earlier decision may have chosen messages by the same text or key. */
const filtersSql = `
select d.id::text as id, d.subject ->> 'text' as text, d.subject ->> 'key' as key from inbox.decision d
 where ${mentions("d.subject ->> 'text'")} or ${mentions("d.subject ->> 'key'")}`;

/** As `advance_key` does when a worker next looks: whoever stores a message behind a key holds its row, so lock first, and look then. */
const lockKeysSql = `
select k.queue, k.tenant, k.message_key from inbox.parked_key k where k.queue ${among("$3", "text")} and ${mentions("k.message_key")} for update skip locked`;
const freeKeysSql = `
delete from inbox.parked_key k
 where (k.queue, k.tenant, k.message_key) in (select o.queue, o.tenant, o.message_key from json_populate_recordset(null::inbox.parked_key, $1::text::json) o)
   and not exists (select from inbox.waiting w where w.queue = k.queue and w.message_key = k.message_key and w.tenant = ${parkedTenant} and w.holds_key)`;

/** Erases the text or key from the filters of earlier decisions, and from the keys that no message holds any more. */
export const eraseMentions = ({ store, names }: Place, { text, key }: EraseSearch): Promise<unknown> =>
  transaction(store, async (connection) => {
    const values = [comparable(text), storableKey(key)];
    const search = text === undefined ? undefined : textSearch(text, ignore);
    const ids = (await connection.rows<Record<"id" | "text" | "key", string>>(filtersSql, values))
      .filter(
        (one) =>
          (key && one.key === values[1]) ||
          search?.({ payload: [one.text, one.key].join("\n") }) !== "absent",
      )
      .map(({ id }) => id);
    void connection.rows(eraseFilters(among("$1", "bigint")), [numberArray(ids)]);
    const keys = await connection.rows(lockKeysSql, [...values, textArray(names)]);
    return connection.rows(freeKeysSql, [JSON.stringify(keys)]);
  });

/** How many rows still name the customer, because an erasure must not change them. */
export interface EraseStaying {
  /** Entities of `versions()`. Without one, an older version would be applied again. */
  readonly entities: number;
  /** Decisions and replays whose reason quotes the text or key. */
  readonly reasons: number;
  /** Keys of effects that a relay has yet to release. */
  readonly effectKeys: number;
}

/** Scans. */
const stayingSql = `
select (select count(*) from inbox.entity e
         where e.consumer ${among("$3", "text")} and ($4::text is null or e.tenant = $4::text)
           and (coalesce($1::text, $2::text) is null or ${mentions("e.entity")}))::float8 as entities,
       (select count(*) from (select d.reason from inbox.decision d union all select r.reason from inbox.replay r) d
         where strpos(lower(d.reason), lower(coalesce($1::text, $2::text))) > 0)::float8 as reasons,
       (select count(*) from (select k.queue, k.message_key from inbox.parked_key k
                              union select c.queue, c.message_key from inbox.cancellation c) k
         where starts_with(k.queue, '>') and ${mentions("k.message_key")})::float8 as "effectKeys"`;

/** Counts what stays in one place. */
export async function countStaying({ store, names }: Place, search: EraseSearch): Promise<EraseStaying> {
  const values = [
    comparable(search.text),
    storableKey(search.key),
    textArray(names),
    comparable(search.tenant),
  ];
  return (await query<EraseStaying>(store, stayingSql, values))[0]!;
}

/** One probe for each queue, and a scan of the decided entries. The detours of a consumer have names of their own. */
const consumersSql = `
select c.name from (select k.consumer as name from inbox.retention k union select q.queue from inbox.quarantine q where q.status <> 'open'
                    union (${queuesSql({ open: "inbox.quarantine t where t.status = 'open'" })})) c
 where not starts_with(c.name, '>')`;

/** The consumers that have used a schema. */
export const consumersIn = (store: Place["store"]): Promise<readonly string[]> =>
  columnOf("name", queryByIndex(store, consumersSql));

/** A scan of a small table. */
const correctionsSql = `
select distinct r.consumer as name from inbox.replay r where r.policy = 'compensate' and r.of_consumer ${among("$1", "text")}`;

/** The names under which corrections have handled a consumer's messages. A rebuild makes another consumer, which may have messages of its own. */
export const correctionsOf = (store: Place["store"], names: readonly string[]): Promise<string[]> =>
  columnOf("name", query(store, correctionsSql, [textArray(names)]));
