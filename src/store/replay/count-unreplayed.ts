// Counts the messages that the original consumer has applied, and that no run of a replay has.
import type { ProducerAliases } from "../../message/producer-aliases.ts";
import { textArray } from "../array.ts";
import { onlyValue, query, type StoreCore } from "../connection.ts";
import { among } from "../digest-sql.ts";
import { ignoredVersion } from "../ledger/ignored.ts";
import { unkeptTo } from "../queue/route-names.ts";

/** Which of the original's messages a replay is meant for. */
export interface MeantMessages {
  /** The original. */
  readonly of: string | undefined;
  /** The name under which the replay runs. */
  readonly consumer: string;
  /** The handler versions. Default: all. */
  readonly versions: readonly string[] | undefined;
  /** When the original has applied them. */
  readonly from: Date | undefined;
  readonly until: Date;
  readonly route: ReplayedRoute;
}

/** What tells the messages of the replay's route from those of other routes. */
export interface ReplayedRoute {
  /** Its names, as in `waiting.source`. */
  readonly sources: readonly string[];
  /** Whether the consumer has other routes. */
  readonly hasOthers: boolean;
  /** Whether it names its producer or its sender. */
  readonly namesSender: boolean;
  /** The producers that other routes name. */
  readonly otherProducers: readonly string[];
  /** Those of its format. The original may have an event under both names, and the replay has it under one. */
  readonly aliases?: ProducerAliases | undefined;
}

const isMeant = (time: string): string => `
m.consumer = $1::text and m.handler_version <> '${ignoredVersion}' and ($3::text is null or m.handler_version ${among("$3", "text")})
and ${time} >= coalesce($4::text::timestamptz, '-infinity') and ${time} < $5::text::timestamptz`;

const identityBy = (aliases: string): string =>
  `m.tenant, coalesce(${aliases}::text::jsonb ->> m.producer, m.producer), m.message_id`;

/** `aliases`: the parameter that has them as JSON. */
const unreplayed = (aliases: string, applied: string): string => `
select count(*)::float8 from (
  select ${identityBy(aliases)} from ${applied}
  except
  select ${identityBy(aliases)} from inbox.ledger m where m.consumer = $2::text and m.processed_at is not null) m`;

const ofRoutes = "from inbox.declared_route d where d.consumer = $1::text and d.source";

/**
 * An id does not name its route, but a history does. Without a history row, a message is not the route's if the route kept a history
 * then, and it is if all other routes did. Otherwise only its producer can rule it out.
 */
const mayBeOfRoute = `coalesce(
  (select bool_or(h.source ${among("$6", "text")}) from inbox.inbox_history h where h.digest = m.digest),
  m.processed_at <= (select coalesce(max(${unkeptTo}), 'infinity') ${ofRoutes} ${among("$6", "text")})
  and (m.processed_at > (select max(${unkeptTo}) ${ofRoutes} not ${among("$6", "text")})
       or m.producer = any (array(select distinct c.producer from inbox.ledger c where c.consumer = $2::text))
       or m.producer not ${among("$8", "text")}
          and not ($7::boolean and exists (select from inbox.ledger c where c.consumer = $2::text))))`;

const valuesOf = ({ of, consumer, versions, from, until }: MeantMessages): readonly unknown[] => [
  of,
  consumer,
  versions && textArray(versions),
  from?.toISOString(),
  until.toISOString(),
];

/** Counts those that may belong to the route, by scans of the ledger. */
export function countUnreplayed(store: StoreCore, meant: MeantMessages): Promise<number> {
  const { sources, hasOthers, namesSender, otherProducers } = meant.route;
  const sql = unreplayed(
    hasOthers ? "$9" : "$6",
    `inbox.ledger m where ${isMeant("m.processed_at")} and ${hasOthers ? mayBeOfRoute : "true"}`,
  );
  const ofRoute = hasOthers ? [textArray(sources), namesSender, textArray(otherProducers)] : [];
  return onlyValue(
    query(store, sql, [...valuesOf(meant), ...ofRoute, JSON.stringify(meant.route.aliases ?? {})]),
  );
}

/** By a scan of the route's history, and of the ledger. */
const erasedSql = unreplayed(
  "$7",
  `inbox.inbox_history m
   where ${isMeant("m.handled_at")} and m.source ${among("$6", "text")} and m.outcome = 'applied' and m.headers is null`,
);

/** Counts those whose payload was erased from the route's history. */
export const countErased = (store: StoreCore, meant: MeantMessages): Promise<number> =>
  onlyValue(
    query(store, erasedSql, [
      ...valuesOf(meant),
      textArray(meant.route.sources),
      JSON.stringify(meant.route.aliases ?? {}),
    ]),
  );
