import { steadyEffects } from "./28-steady-plans-effects.ts";
import { steadyKeys } from "./28-steady-plans-keys.ts";
import { steadyMessages } from "./28-steady-plans-messages.ts";
import { steadyTaking } from "./28-steady-plans-taking.ts";

/** The functions whose statements can stay as they are. */
const onlySettings = [
  "claim",
  "claim_one",
  "finish_cancellations",
  "follow_clock",
  "hand_of",
  "in_closed",
  "lock_entities",
  "lock_to_send",
  "quarantine_conflicts",
  "raise_sequences",
  "replace_effect",
  "reserve",
  "unbundle",
  "withdraw",
];

const followLogs = `
create function inbox.follow_logs(consumer_name text, logs text[], epochs bigint[])
returns table (log text, epoch text, applied text, parked boolean)
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
begin
  return query
    select o.log, o.epoch::text, o.applied::text, exists (select from inbox.parked_key k where k.queue = consumer_name)
      from unnest(logs, epochs) as given (log, epoch)
      join inbox.log_owner o on o.consumer = consumer_name and o.log = given.log and o.epoch = given.epoch
      join inbox.log l on l.consumer = consumer_name and l.log = given.log and l.epoch = given.epoch
     where o.ends_at is null
       for no key update of o;
end
$function$;
comment on function inbox.follow_logs is 'Locks the logs that are still owned under these epochs, and returns how far each is applied. parked: the consumer has parked keys.';
`;

/**
 * Leaves each statement of a function only plans that are also good for large tables. A session keeps the plans that it made while a
 * queue was empty, and for an empty table all plans cost the same. README.md lists the means.
 */
export const steadyPlans = (): string =>
  [
    ...onlySettings.map(
      (name) => `alter function inbox.${name} set enable_seqscan = off set enable_bitmapscan = off;\n`,
    ),
    steadyMessages,
    steadyKeys,
    steadyTaking,
    steadyEffects,
    followLogs,
  ].join("");
