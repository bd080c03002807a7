// The history of a destination shares its tables with those of routes. There, its queue stands for the consumer, and its consumer for the source.
import { hasCode } from "../../errors.ts";
import { query, type Connection, type StoreCore } from "../connection.ts";
import { declareResultRoutes, type ResultRoute } from "../effects/result-routes.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import type { DeclaredDestinations } from "../effects/declared-destinations.ts";

/** How an effect in a history has ended. `discarded`: someone has given it up in quarantine. */
export type EffectHistoryOutcome = "sent" | "cancelled" | "discarded" | "expired";

/** What a declared consumer says about the histories of its destinations. */
export interface DeclaredHistories {
  readonly consumer: string;
  /** The producer of its effects. */
  readonly producer: string;
  /** For each destination with a history, how long that is kept, in milliseconds. */
  readonly windows: ReadonlyMap<string, number>;
  /** They are declared together with the histories, because both must be known before an effect ends. */
  readonly resultRoutes?: readonly ResultRoute[];
  /** All its destinations, with or without a history. */
  readonly declared?: DeclaredDestinations;
}

/** The result routes of the consumer that has made a store. */
export const resultRoutesOf = ({ histories }: StoreCore): readonly ResultRoute[] =>
  histories?.resultRoutes ?? [];

/** The option of `postgres` with the `DeclaredHistories`. The command line may be another copy of this package. */
export const ownHistories: unique symbol = Symbol.for("transactional-inbox.own-histories") as never;

/** Begins the history of the queue `$1` for the consumer `$2` with a window of `$3` milliseconds, unless it was declared before. */
export const declareSql =
  "select inbox.declare_history($1::text, $2::text, $3::text::bigint, $4::text, false)";

/** Records which headers stay out of a history. By primary key. */
const secretsSql = `
update inbox.declared_route set secret_headers = $3::text
 where consumer = $1::text and source = $2::text and secret_headers is distinct from $3::text`;

/** Whether an error says that this connection may only read. */
const isReadOnly = (error: unknown): boolean => hasCode(error, "42501") || hasCode(error, "25006");

/**
 * Begins the histories and result routes that the schema does not know yet, so that they get the effects which are cancelled before any is sent. Only a
 * relay changes or ends a history, because a command may have loaded an old module.
 */
export async function beginHistories(
  connection: Connection,
  { consumer, producer, windows, resultRoutes = [] }: DeclaredHistories,
  secrets: string,
): Promise<void> {
  await declareResultRoutes(connection, resultRoutes, { overrides: false }).catch((error: unknown) => {
    // A relay declares them again, and does not start without that.
    if (!isReadOnly(error)) throw error;
  });
  for (const [destination, ms] of windows)
    await connection
      .rows(declareSql, [destinationQueue(destination), consumer, String(ms), producer])
      .then(() => connection.rows(secretsSql, [destinationQueue(destination), consumer, secrets]))
      .catch((error: unknown) => {
        // After a serialization failure, another process has just done the same.
        if (!isReadOnly(error) && !hasCode(error, "40001")) throw error;
      });
}

/** The history that one consumer keeps, or has kept, of a destination. */
export interface DestinationHistory {
  readonly destination: string;
  readonly consumer: string;
  /** Whether effects enter it now. */
  readonly isOn: boolean;
  /** When it was last turned on or off. */
  readonly changedAt: Date;
  /** The time of the newest effect that the cleanup has deleted from it. */
  readonly deletedTo: Date | undefined;
  /** When a release before 0.10.0 last erased something without looking here. */
  readonly missedErasureAt: Date | undefined;
  /** Whether a later release has erased something since, which may have been a repeat of that. */
  readonly hasErasedSince: boolean | undefined;
}

/** Scans of small tables, and `inbox_history_time`. */
const historiesSql = `
select d.route as destination, d.source as consumer, d.keeps_effects as "isOn", d.history_since as "changedAt",
       d.history_deleted_to as "deletedTo",
       (select e.knows_effect_history from inbox.decision e where e.kind = 'erase' order by e.id desc limit 1) as "hasErasedSince",
       (select max(e.decided_at) from inbox.decision e
         where e.kind = 'erase' and not e.knows_effect_history
           and e.decided_at > (select min(h.handled_at) from inbox.inbox_history h where h.consumer = d.consumer and h.source = d.source))
         as "missedErasureAt"
  from inbox.declared_route d
 where d.keeps_effects is not null and d.history_ms is not null
 order by d.route, d.source`;

/** Reads the histories of all destinations of a schema. */
export const destinationHistories = (store: StoreCore): Promise<readonly DestinationHistory[]> =>
  query(store, historiesSql);
