import { textArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { openErrors } from "../quarantine/quarantine-row.ts";
import { queueColumns, queueOf, type QueueFilter } from "../queue/queue-name.ts";
import { notStored, saysKeyIsMissing } from "../sealer.ts";
import { listFailing, oldestFailed } from "../stuck/failing.ts";
import { queueNames } from "../stuck/queue-names.ts";

/** Messages or effects whose last attempt failed because a process could not get a payload key. */
export interface MissingKey extends QueueFilter {
  /** `undefined`: it could not get the current key. */
  readonly keyId: string | undefined;
  readonly count: number;
  /** Set if they could not be stored, so that their sender must deliver them again. */
  readonly isUnstored?: true;
  /** Whether no stored row of the queue fails for another reason. */
  readonly isOnlyCause: boolean;
}

/** By waiting_failing. A process that could not even encrypt the error lacks the current key, whichever key the row has. */
const failingSql = `
select ${queueColumns("n.queue")}, f.key_id as "keyId", f.code, count(*)::int as count,
       (array_agg(f.error order by f.at desc))[1] as error
  from unnest($1::text::text[]) as n (queue)
 cross join lateral (
   select w.last_code as code, w.last_error as error, w.last_failed_at as at,
          case when w.last_error is distinct from $2::text then w.payload_key_id end as key_id
     from ${oldestFailed()}) f
 group by n.queue, f.key_id, f.code
 order by n.queue, f.key_id`;

interface Row extends Omit<MissingKey, "isOnlyCause"> {
  readonly code: string;
  readonly error: string | undefined;
}

/** An effect has the code `destination-failed`, by which operators filter, so only its error tells. */
const lacksKey = ({ code, destination, error = "" }: Row): boolean =>
  code === "payload-key-missing" || (destination !== undefined && saysKeyIsMissing(error));

/** Only the current key is needed to store a message. */
async function unstoredRows(store: StoreCore): Promise<readonly Row[]> {
  const failing = await listFailing(store, { code: "payload-key-missing" });
  const unstored = failing.filter(({ waitsFor }) => waitsFor === "sender");
  return [...Map.groupBy(unstored, ({ consumer }) => consumer)].map(([consumer, { length }]) => ({
    consumer,
    keyId: undefined,
    code: "payload-key-missing",
    error: undefined,
    count: length,
    isUnstored: true,
  }));
}

/** Finds the keys that processes have missed. For effects, the store needs the key of their errors. */
export async function missingKeys(store: StoreCore): Promise<readonly MissingKey[]> {
  const values = [textArray(await queueNames(store)), notStored];
  const stored = await openErrors(store, await queryByIndex<Row>(store, failingSql, values));
  const rows = [...stored, ...(await unstoredRows(store))];
  return rows.filter(lacksKey).map(({ code: _code, error: _error, ...row }) => ({
    ...row,
    isOnlyCause: rows.every((other) => queueOf(other) !== queueOf(row) || lacksKey(other)),
  }));
}
