import { columnOf, query, transaction, type StoreCore } from "../connection.ts";
import { lookAgain } from "./parked.ts";

const isSpared = "w.queue = $1::text and w.state = 'scheduled' and w.last_code = 'consumer-failing'";

/** One probe of `waiting_spared` for each source. The index is empty while handlers work. */
const sourcesSql = `
with recursive names as (
  (select w.source from inbox.waiting w where ${isSpared} order by w.source limit 1)
  union all
  select (select w.source from inbox.waiting w where ${isSpared} and w.source > n.source order by w.source limit 1)
    from names n where n.source is not null
)
select source from names where source is not null`;

/** The sources with messages that failed while nearly everything did, and wait until their handler works. */
export const sparedSources = async (store: StoreCore, consumer: string): Promise<readonly string[]> =>
  (await query<{ readonly source: string }>(store, sourcesSql, [consumer])).map(({ source }) => source);

/**
 * By `waiting_spared`. Messages that are due already may be in the hands of a worker. Of the next thousand, those that have failed
 * least often go first, and of those the newest, so that a good message is not tried last of a run of bad ones.
 */
const recallSql = `
update inbox.waiting set due_at = statement_timestamp()
 where position = any (array(
         select w.position from inbox.waiting w
          where w.position = any (array(select w.position from inbox.waiting w
                                         where ${isSpared} and w.source = $2::text and w.due_at > statement_timestamp()
                                         order by w.due_at limit 1000))
            and (${isSpared})::int = 1 and w.due_at > statement_timestamp()
          order by w.deferrals, w.position desc limit $3::int for update skip locked))
returning position::text as "position"`;

/** Makes the next of these messages due now, and resolves with how many. */
export const recallSpared = (
  store: StoreCore,
  consumer: string,
  { source, most }: { readonly source: string; readonly most: number },
): Promise<number> =>
  transaction(store, async (connection) => {
    const positions = await columnOf("position", connection.rows(recallSql, [consumer, source, most]));
    if (positions.length > 0) await lookAgain(connection, positions);
    return positions.length;
  });
