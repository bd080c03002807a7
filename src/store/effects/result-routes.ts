// A `resultRoute` is declared in the database, so that every process and command ends an effect together with its message. See the SQL
// function `report_effect`.
import { destinationQueue } from "../queue/queue-name.ts";

/** Where the fates of one producer's effects at a destination go. */
export interface ResultRoute {
  readonly destination: string;
  readonly producer: string;
  readonly consumer: string;
  /** The name under which the route stores its messages. `undefined`: the destination has `resultRoute: false`. */
  readonly storesAs: string | undefined;
}

/** By primary key. */
const currentSql = `
select r.consumer, r.source from inbox.result_route r where r.queue = $1::text and r.producer = $2::text order by r.declared_at desc limit 1`;

const declareSql = `
insert into inbox.result_route (queue, producer, consumer, source) values ($1::text, $2::text, $3::text, $4::text) on conflict do nothing`;

/**
 * Records result routes that the schema does not know yet. Only a relay `overrides` an earlier declaration, because a command may have
 * loaded an old module. A destination without the option changes nothing, since it may belong to the release that is being replaced.
 */
export async function declareResultRoutes(
  connection: { rows<Row>(sql: string, values: readonly unknown[]): Promise<Row[]> },
  routes: readonly ResultRoute[],
  { overrides }: { readonly overrides: boolean },
): Promise<void> {
  for (const { destination, producer, consumer, storesAs } of routes) {
    if (storesAs === undefined && !overrides) continue;
    const name = [destinationQueue(destination), producer];
    const [current] = await connection.rows<{ consumer: string; source?: string }>(currentSql, name);
    const isCurrent =
      current?.source === undefined
        ? storesAs === undefined
        : !overrides || (current.source === storesAs && current.consumer === consumer);
    if (!isCurrent) await connection.rows(declareSql, [...name, consumer, storesAs ?? null]);
  }
}
