// The first release kept messages and effects in separate tables. Its calls see only one of the two sides.
import { InboxError } from "../../errors.ts";
import type { ManyDecider } from "../../operate/admin-types.ts";
import { checkedDecider } from "../../operate/decider.ts";
import { onlyValue, query, transaction } from "../../store/connection.ts";
import { carryOut, entryMissing } from "../../store/quarantine/decide.ts";
import {
  findDecision,
  insertDecision,
  type Decider,
  type Decision,
} from "../../store/quarantine/decision.ts";
import {
  groupQuarantine,
  type QuarantineGroup,
  type QuarantineListOptions,
} from "../../store/quarantine/list-quarantine.ts";
import {
  filterValues,
  matchesFilter,
  type DecisionKind,
  type QuarantineFilter,
} from "../../store/quarantine/quarantine-filter.ts";
import { openErrors, quarantineColumns, type QuarantineRow } from "../../store/quarantine/quarantine-row.ts";
import { queueOf, relayQueue } from "../../store/queue/queue-name.ts";
import { isRowId, within } from "../../store/safe-text.ts";
import type { Store } from "../../store/store.ts";

/** @deprecated Use `Decision`. */
export interface BulkDecision
  extends Decider, Pick<Decision, "id" | "at" | "matched" | "skipped" | "finishedAt"> {
  readonly kind: DecisionKind | "purge";
  /** What was decided about, as JSON. */
  readonly filter: string;
  readonly decided: number;
}

/** @deprecated Use `DecideManyOptions`. */
export interface CarryOnOptions {
  readonly onBatch?: ((decision: BulkDecision) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The decisions of one side. */
export interface Decisions {
  carryOn(decisionId: string, options?: CarryOnOptions): Promise<BulkDecision>;
  unfinished(): Promise<readonly BulkDecision[]>;
  decisions(limit?: number): Promise<readonly BulkDecision[]>;
}

/** Which entries to list, in which order. */
export interface ListOptions extends QuarantineListOptions {
  readonly first?: "newest" | "oldest" | undefined;
}

/** An entry with what is known about its body. */
export interface SideRow extends QuarantineRow {
  readonly position: string;
  readonly askedAt: Date;
  readonly refusedMs: number;
  readonly holdsKey: boolean;
}

const rowsSql = `
select ${quarantineColumns}, q.position::text as "position", coalesce(w.stored_at, f.requested_at, q.first_failed_at) as "askedAt",
       (extract(epoch from now() - q.last_failed_at) * 1000)::float8 as "refusedMs", coalesce(w.holds_key, false) as "holdsKey"
  from inbox.quarantine q
  left join inbox.decision d on d.id = q.decision_id
  left join inbox.waiting w on w.position = q.position
  left join inbox.effect f on f.digest = q.digest`;

const decisionsSql = `
select d.id::text as id from inbox.decision d
 where d.kind in ('retry', 'apply', 'repair', 'discard', 'purge') and (not $2::boolean or d.finished_at is null)
   and $1::boolean = coalesce(starts_with(d.queue, '>'),
         d.id in (select q.decision_id from inbox.quarantine q where starts_with(q.queue, '>') and q.decision_id is not null))
 order by d.id desc limit $3::int`;

/** The entries in quarantine that are messages, or those that are effects. */
export class Side {
  readonly #store: Store;
  readonly #effects: boolean;
  readonly #own: string;

  constructor(store: Store, side: "messages" | "effects") {
    this.#store = store;
    this.#effects = side === "effects";
    this.#own = `${this.#effects ? "" : "not "}starts_with(q.queue, '>')`;
  }

  async list({ after, limit = 100, first, ...filter }: ListOptions): Promise<readonly SideRow[]> {
    if (after !== undefined && !isRowId(after)) return [];
    const values = filterValues(this.#store, filter);
    const [start, most] = [`$${values.length + 1}`, `$${values.length + 2}`];
    const [beyond, order] = first === "oldest" ? [">", "asc"] : ["<", "desc"];
    return this.#rows(
      `${matchesFilter} and (${start}::text is null or q.id ${beyond} ${start}::text::bigint) order by q.id ${order} limit ${most}::int`,
      [...values, after, within(limit, 1_000)],
    );
  }

  async find(id: string): Promise<SideRow | undefined> {
    return isRowId(id) ? (await this.#rows("q.id = $1::text::bigint", [id]))[0] : undefined;
  }

  /** Resolves with the id if the entry is on this side. Rejects with `entry-missing`. */
  async own(id: string): Promise<string> {
    if ((await this.find(id)) === undefined) throw entryMissing(id);
    return id;
  }

  history(digest: string): Promise<readonly SideRow[]> {
    return this.#rows("(q.digest = $1::text::uuid or q.repaired_digest = $1::text::uuid) order by q.id", [
      digest,
    ]);
  }

  async groups(filter: QuarantineFilter, limit = 100): Promise<readonly QuarantineGroup[]> {
    const all = await groupQuarantine(this.#store, filter, 10_000);
    return all.filter(({ destination }) => (destination !== undefined) === this.#effects).slice(0, limit);
  }

  async count(filter: QuarantineFilter): Promise<number> {
    const sql = `select count(*)::int from inbox.quarantine q where ${this.#own} and ${matchesFilter}`;
    return onlyValue(query(this.#store, sql, filterValues(this.#store, filter)));
  }

  /** The queues that have entries. */
  async queues(): Promise<readonly string[]> {
    const sql = `select distinct q.queue from inbox.quarantine q where ${this.#own}`;
    return (await query<{ queue: string }>(this.#store, sql)).map(({ queue }) => queue);
  }

  /** Records the decision only. Entries that cannot be retried count, and are skipped later. */
  async decideMany(
    kind: DecisionKind,
    filter: QuarantineFilter,
    { expected, ...decider }: ManyDecider,
  ): Promise<BulkDecision> {
    const checked = checkedDecider(decider);
    const values = filterValues(this.#store, { ...filter, status: "open" });
    const chooseSql = `
with chosen as (
  update inbox.quarantine q set decision_id = $${values.length + 1}::text::bigint
   where q.decision_id is null and ${this.#own} and ${matchesFilter} returning 1
)
select count(*)::int from chosen`;
    const queue = queueOf(filter) ?? (this.#effects ? relayQueue : undefined);
    const id = await transaction(this.#store, async (connection) => {
      const inserted = await insertDecision(connection, checked, {
        kind,
        queue,
        subject: { ...filter },
        matched: expected,
        finished: false,
      });
      const matched = await onlyValue<number>(connection.rows(chooseSql, [...values, inserted]));
      if (matched === expected) return inserted;
      throw new InboxError(
        "count-changed",
        `${matched} undecided entries match, not ${expected}. Nothing was decided.`,
      );
    });
    return this.#decision(id);
  }

  readonly decisions: Decisions = {
    carryOn: async (id, { onBatch, signal } = {}) => {
      if (!isRowId(id)) throw new InboxError("entry-missing", `There is no decision ${JSON.stringify(id)}.`);
      for (;;) {
        const isOver = await carryOut(this.#store, id);
        const decision = await this.#decision(id);
        onBatch?.(decision);
        if (isOver || decision.finishedAt !== undefined || signal?.aborted === true) return decision;
      }
    },
    unfinished: async () => (await this.#decisions({ unfinished: true, limit: 1_000 })).reverse(),
    decisions: (limit = 100) => this.#decisions({ unfinished: false, limit }),
  };

  async #rows(rest: string, values: readonly unknown[]): Promise<readonly SideRow[]> {
    return openErrors(
      this.#store,
      await query<SideRow>(this.#store, `${rowsSql} where ${this.#own} and ${rest}`, values),
    );
  }

  async #decision(id: string): Promise<BulkDecision> {
    const { subject, done, kind, ...rest } = await findDecision(this.#store, id);
    return { ...rest, kind: kind as BulkDecision["kind"], filter: JSON.stringify(subject), decided: done };
  }

  async #decisions({ unfinished, limit }: { unfinished: boolean; limit: number }): Promise<BulkDecision[]> {
    const rows = await query<{ id: string }>(this.#store, decisionsSql, [
      this.#effects,
      unfinished,
      within(limit, 1_000),
    ]);
    const all: BulkDecision[] = [];
    for (const { id } of rows) all.push(await this.#decision(id));
    return all;
  }
}
