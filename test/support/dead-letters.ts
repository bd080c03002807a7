/**
 * SQL for the entries in quarantine that only a route can have made, each with whether its letter to the destination `dead` was requested.
 * An operator who gives up also makes entries with `attempts-exhausted`, so this leaves that code out.
 */
export const deadLettersSql = (schema: string, consumer: string): string => `
select q.message_id as id,
       exists (select from (select queue, message_id from ${schema}.waiting union all select queue, message_id from ${schema}.attempt) e
                where e.queue = '>dead' and e.message_id = replace(q.digest::text, '-', '') || '-0' || q.id) as "hasLetter"
  from ${schema}.quarantine q
 where q.queue = '${consumer}' and q.code in ('handler-rejected', 'crashed')`;

/** A row of that query. */
export interface EntryWithLetter {
  readonly id: string;
  readonly hasLetter: boolean;
}
