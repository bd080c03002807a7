import { InboxError } from "../../errors.ts";
import { computeFingerprint, type Fingerprint } from "../../message/fingerprint.ts";
import { showValue } from "../../util/show-value.ts";
import { numberArray } from "../array.ts";
import { onlyValue, queryCommitted, transaction, type Connection, type StoreCore } from "../connection.ts";
import { refuseRetryOfRepaired } from "../many-schemas/other-repairs.ts";
import { queueOf } from "../queue/queue-name.ts";
import { isRowId } from "../safe-text.ts";
import { insertDecision } from "./decision.ts";
import {
  canBeDecided,
  conflictsWithLate,
  earlierRepairs,
  filterValues,
  isFromReplay,
  matchesRoute,
  type DecisionKind,
} from "./quarantine-filter.ts";
import type { QuarantineRow } from "./quarantine-row.ts";
import { hasId, idsValue, type Selection } from "./selection.ts";
import {
  answerNeeded,
  arrivalSubject,
  endDoubt,
  lockEntry,
  unansweredIds,
  unansweredText,
  type EntryDecider,
} from "./unanswered.ts";
import { printedCommand } from "../../message/printed-command.ts";
import { routeValue } from "../queue/route-names.ts";

/** Rows by their primary keys. The function `decide` does the work. */
const decideSql = `
select cardinality(inbox.decide($1::text::bigint, $2::text, $3::text::bigint[])) as reached`;

/** Marks the open rows that match. They are carried out later, in parts. */
const chooseSql = (filter: Selection): string => `
with chosen as (
  update inbox.quarantine q set decision_id = $14::text::bigint
   where q.status = 'open' and q.decision_id is null and ${canBeDecided} and ${hasId("$15")} and ${matchesRoute(filter, "$16")}
     and q.id <> all ($17::text::bigint[])
  returning q.id
)
select count(*)::int from chosen`;

/** Few rows at once, because workers and relays wait for the slots that a decision changes. */
const carryOutSql = "select inbox.carry_out($1::text::bigint, 500) as finished";

/** By primary keys. */
const obstacleSql = `
select q.status, q.code, q.digest is not null as named, d.decided_by as "decidedBy", q.decided_at as "decidedAt",
       m.processed_at as "processedAt", w.position is not null as waiting,
       m.digest is distinct from q.digest as renamed, ${conflictsWithLate} as "conflictsWithLate",
       encode(q.fingerprint, 'hex') as fingerprint, ${isFromReplay} as "isFromReplay",
       (select json_agg(json_build_object('id', r.id::text, 'digest', encode(r.fingerprint, 'hex'), 'mode', r.fingerprint_mode))
          from ${earlierRepairs}) as repairs
  from inbox.quarantine q
  left join inbox.decision d on d.id = q.decision_id
  left join inbox.ledger m on m.digest = coalesce($2::text::uuid, q.digest)
  left join inbox.waiting w on w.position = m.position and w.state in ('ready', 'scheduled', 'behind')
 where q.id = $1::text::bigint`;

interface Obstacle extends Pick<QuarantineRow, "status" | "code" | "decidedBy" | "decidedAt"> {
  readonly named: boolean;
  readonly processedAt: Date | undefined;
  readonly waiting: boolean;
  readonly conflictsWithLate: boolean;
  readonly isFromReplay: boolean;
  /** Whether the known message has another id than the entry. */
  readonly renamed: boolean;
  readonly fingerprint: string;
  /** See `earlierRepairs`. */
  readonly repairs: readonly (Fingerprint & { readonly id: string })[] | undefined;
}

/** What `obstacleTo` needs to know besides the row. */
interface Proposal {
  /** Of the id that a repair gives it. */
  readonly digest?: string;
  /** The row's payload, to compare it with fingerprints that were made in another way. */
  readonly payload?: Uint8Array | null | undefined;
}

/**
 * Decides about one row and resolves with the decision's id. Rejects with `entry-missing`, `already-decided`,
 * `already-applied`, `already-waiting` or `decision-needs`. A crash before the commit decides nothing.
 */
export async function decide(
  store: StoreCore,
  kind: DecisionKind,
  id: string,
  decider: EntryDecider,
): Promise<string> {
  if (!isRowId(id)) throw entryMissing(id);
  const unanswered = await unansweredIds(store, { ids: [id] }, { ...decider, kind });
  if (unanswered.length > 0) throw answerNeeded(store, kind, id);
  const subject = { id, ...arrivalSubject(decider) };
  return transaction(store, async (connection) => {
    // The function decide does not know `conflictsWithLate`, `earlierRepairs` and `isFromReplay`.
    const obstacle = await obstacleTo(connection, kind, id);
    if (obstacle !== undefined) throw obstacle;
    const decision = await insertDecision(connection, decider, { kind, subject, matched: 1 });
    if (kind === "discard" && decider.notArrived === true) {
      await lockEntry(connection, id);
      await endDoubt(connection, { id, decision });
    }
    await carryOutOne(connection, kind, { id, decision });
    return decision;
  });
}

/** Carries out a decision about one row in the open transaction. Rejects as `decide` does. */
export async function carryOutOne(
  tx: Connection,
  kind: DecisionKind,
  { id, decision }: Readonly<Record<"id" | "decision", string>>,
): Promise<void> {
  const reached = await onlyValue<number>(tx.rows(decideSql, [decision, kind, numberArray([id])]));
  if (reached === 0) throw (await obstacleTo(tx, kind, id)) ?? entryMissing(id);
}

/** How many rows someone has confirmed. */
export interface Expected {
  readonly expected: number;
  /** The rows of a preview. The decision covers those of them that still match, and counts the rest of `expected` as skipped. */
  readonly shown?: readonly string[] | undefined;
}

/**
 * Records a decision about all open rows that match. Without `shown`, it rejects with `count-changed`, and decides nothing, unless
 * `expected` rows match. Call `carryOut` next. If this process dies first, workers and relays carry the decision out.
 */
export async function decideMany(
  store: StoreCore,
  kind: DecisionKind,
  filter: Selection,
  { expected, shown, ...decider }: EntryDecider & Expected,
): Promise<string> {
  const chosen = { ...filter, ids: shown ?? filter.ids };
  if (kind === "retry") await refuseRetryOfRepaired(store, chosen);
  const values = [...filterValues(store, { ...filter, status: "open" }), kind];
  const unanswered = await unansweredIds(store, chosen, { ...decider, kind });
  const chosenBy = [idsValue(chosen), await routeValue(store, filter.route), numberArray(unanswered)];
  const decision = {
    kind,
    queue: queueOf(filter),
    subject: { ...filter, ...arrivalSubject(decider) },
    matched: expected,
    finished: false,
  };
  return transaction(store, async (connection) => {
    const id = await insertDecision(connection, decider, decision);
    const matched = await onlyValue<number>(connection.rows(chooseSql(filter), [...values, id, ...chosenBy]));
    if (kind === "discard" && decider.notArrived === true) await endDoubt(connection, { decision: id });
    if (matched === expected || shown !== undefined) return id;
    throw new InboxError(
      "count-changed",
      `${matched} open entries match, not ${expected}. Nothing was decided. Look again, and confirm the new number.` +
        (unanswered.length > 0 ? ` ${unansweredText(kind, unanswered.length)}` : ""),
    );
  });
}

/** Carries out the next part of a decision about many rows. True: nothing is left. Any number of processes may do it. */
export const carryOut = (store: StoreCore, decisionId: string): Promise<boolean> =>
  onlyValue(queryCommitted(store, carryOutSql, [decisionId]));

/** Why a row cannot be decided about in this way; `undefined` if nothing prevents it. */
export async function obstacleTo(
  connection: Connection,
  kind: DecisionKind | "repair",
  id: string,
  { digest, payload }: Proposal = {},
): Promise<InboxError | undefined> {
  const [row] = await connection.rows<Obstacle>(obstacleSql, [id, digest]);
  if (row === undefined) return entryMissing(id);
  if (row.status !== "open") return alreadyDecided({ ...row, id });
  if (kind === "discard") return undefined;
  const repaired = row.repairs?.find(
    (one) => one.digest === row.fingerprint || (payload !== undefined && isFingerprintOf(one, payload)),
  );
  const isIdTaken = row.renamed && (row.waiting || row.processedAt !== undefined);
  if (repaired !== undefined && !isIdTaken)
    return new InboxError("already-applied", repairedBefore(repaired.id));
  if (kind === "retry" && row.code === "late") {
    return new InboxError(
      "decision-needs",
      `Entry ${id} is late: it may have been applied before its id was deleted. Find out whether it was. If not, run: ` +
        printedCommand(connection.schema, `quarantine retry ${id} --late`),
    );
  }
  if (kind === "apply" && row.code !== "late") {
    return new InboxError("decision-needs", `Entry ${id} is not late. Retry it without --late.`);
  }
  if (!row.named && digest === undefined && row.code !== "malformed") {
    return new InboxError(
      "decision-needs",
      `Entry ${id} has no message id, so it cannot be retried. Repair it by giving it one, or discard it.`,
    );
  }
  if (kind === "retry" && !row.named && row.isFromReplay) {
    return new InboxError(
      "decision-needs",
      `Entry ${id} could not be read during a replay, and a retry could apply a message that the replay leaves out. Run the replay ` +
        "again from its start (--no-resume), and then discard the entry. If the entry came from a live source, repair it instead.",
    );
  }
  if (row.processedAt !== undefined) {
    const at = row.processedAt.toISOString();
    const text = row.renamed
      ? `A message with the new id was applied at ${at}. ${takenIdAdvice(id)}`
      : `The message of entry ${id} was applied at ${at}. Discard the entry, or repair it with another message id.`;
    return new InboxError("already-applied", text);
  }
  if (row.waiting) {
    const text = row.renamed
      ? `A message with the new id is waiting to be handled. ${takenIdAdvice(id)}`
      : `Another payload of the message of entry ${id} is waiting to be handled. Wait for its outcome first.`;
    return new InboxError("already-waiting", text);
  }
  if (kind === "retry" && row.conflictsWithLate) {
    return new InboxError(
      "decision-needs",
      `Entry ${id} has the id of a late message: it may have been applied before its id was deleted. Find out whether it was. ` +
        "If so, discard the entry. If not, repair it with another message id.",
    );
  }
  return undefined;
}

const isFingerprintOf = ({ mode, digest }: Fingerprint, payload: Uint8Array | null): boolean =>
  computeFingerprint(mode, payload).digest === digest;

/** Says that an entry is a copy of the repaired entry `earlier`. */
const repairedBefore = (earlier: string): string =>
  `This id and payload came before, and were repaired as entry ${earlier}. Discard this copy: processing it would apply the message twice.`;

/** The advice when the id that a repair gives is taken. A delivery without an id gets a new entry each time. */
export const takenIdAdvice = (id: string): string =>
  `Entry ${id} may be the same message, repaired before and delivered again. If so, discard the entry: ` +
  "another id would apply it twice. Only if it is a different message, repair it with another message id.";

/** Says who was first. */
export const alreadyDecided = ({
  id,
  status,
  decidedBy = "",
  decidedAt,
}: Pick<QuarantineRow, "id" | "decidedBy" | "decidedAt"> & { readonly status: string }): InboxError =>
  new InboxError(
    "already-decided",
    `Entry ${id} is ${status}. ${showValue(decidedBy, 256)} decided this at ${decidedAt?.toISOString()}.`,
  );

/** The error for an id that no entry has. */
export const entryMissing = (id: string): InboxError =>
  new InboxError("entry-missing", `There is no entry ${showValue(id)} in quarantine.`);
