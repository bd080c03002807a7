import { InboxError } from "../../errors.ts";
import { familyOf } from "../../message/descent.ts";
import type { Identity } from "../../message/message.ts";
import { showList } from "../../util/show-value.ts";
import { inHandOfCaller } from "../built-work.ts";
import { onlyValue, undone, type Connection, type StoreCore } from "../connection.ts";
import { hexOf, isSibling } from "../digest-sql.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";
import { ignoredDigestSql } from "../ledger/ignored.ts";
import { eraseLocked } from "./erase-rows.ts";
import { namedEffects } from "./find-effects.ts";
import { erasing, lockChain, type Start } from "./lock-chain.ts";
import { leadsTo, nameOf, refuseOtherEffects, type ErasedEffect } from "./stored-effects.ts";
import { timerAdvice } from "./waiting-timers.ts";

export interface EraseRequest {
  readonly consumer: string;
  readonly identity: Identity;
  /** Of the identity. */
  readonly digest: string;
  /** Erases a message that is not processed yet, too. It is discarded. */
  readonly discard: boolean;
  /** See `findEffects`. */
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

/** By primary keys. A rotation waits for it. */
const knownSql = `select m.digest from inbox.ledger m where m.digest in ($1::text::uuid, ${ignoredDigestSql("$1::text::uuid")})`;

/** By primary key. A route that keeps no ids knows a message only here. */
const keptSql = "select from inbox.inbox_history h where h.digest = $1::text::uuid";

const siblingsSql = (table: string): string =>
  `select distinct ${hexOf("digest")} as digest from ${table} where ${isSibling("digest", "$1::text")} and message_id = $2::text`;

/** By `quarantine_digest`. The repair of a conflict makes another message. */
const repairedSql = `
select ${hexOf("q.repaired_digest")} as digest from inbox.quarantine q
 where q.digest = $1::text::uuid and q.repaired_digest is not null and q.code <> 'payload-conflict'`;

const historyRightsSql =
  "select has_table_privilege('inbox.inbox_history', 'select') and has_table_privilege('inbox.inbox_history', 'update') as may";

/** A role that was made for an earlier release may have no rights on the history. */
export const mayEraseHistory = (connection: Connection): Promise<boolean> =>
  onlyValue(connection.rows(historyRightsSql));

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
  const of = { digests: [...digests], tenant: identity.tenant, reachesHistory };
  // A history may outlast the time of an effect's request. Other tenants and consumers may use the same id.
  const stored = await namedEffects(connection, of, effects ?? []);
  const timeless = stored.filter(
    ({ hasTime, tenant, producer, isOfConsumer }) =>
      !hasTime &&
      ["", identity.tenant].includes(tenant) &&
      (!isOfConsumer || producer === familyOf(consumer)),
  );
  const start = { ...of, entries: [], effects: timeless.flatMap(leadsTo), discard, inHand };
  const chain = await lockChain(connection, start, effects);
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
    const timers = unsent.flatMap((one) =>
      one.dueAt ? `${nameOf(one)} (due ${one.dueAt.toISOString()})` : [],
    );
    const others = unsent.filter(({ dueAt }) => dueAt === undefined).map(nameOf);
    const sentences = [
      others.length > 0 &&
        `${others.length} effects of the message are not sent yet: ${showList(others)}. Wait until they are, or cancel or discard them.`,
      timers.length > 0 &&
        `Timers of the message are not sent yet, and may hold its data: ${showList(timers)}. ${timerAdvice}`,
    ];
    throw new InboxError("decision-needs", sentences.filter(Boolean).join(" "));
  }
  const decided = { kind: "erase", queue: consumer, subject: { ...identity }, matched: 1 };
  const decision = await insertDecision(connection, decider, decided);
  const doubtful = new Map(linked.flatMap((one) => one.doubtful).map((one) => [nameOf(one), one]));
  const doubtfulEffects = [...doubtful.values()].map(({ destination, id }) => ({ destination, id }));
  return {
    ...(await eraseLocked(
      connection,
      { ...targets, effects: own.map((one) => one.digest), decision },
      locked,
    )),
    ...(doubtful.size > 0 && (effects ? { dismissedEffects: doubtfulEffects } : { doubtfulEffects })),
    ...(!reachesHistory && { lacksHistoryRights: true }),
  };
}
