import { givenValue } from "../decoded-values.ts";
import { queuesSql } from "../stuck/queue-names.ts";

/**
 * A condition that each row `w` meets that is ready, scheduled or behind, and has the `soughtValue` in a parameter as its key. It lets the planner
 * use indexes: waiting_key for messages, waiting_line, and for effects the slots of the key. An encoded key begins with a quote or a brace.
 */
export function nearKey(parameter: string): string {
  const key = `(w.message_key = ${givenValue(parameter)} or w.message_key between '"' and '#' or w.message_key between '{' and '|')`;
  const slots = `generate_series(inbox.slot_of(${givenValue(parameter)}, null), (select coalesce(max(p.first_slot), 0) + 63 from inbox.producer_slots p), 64)`;
  return `(${parameter}::text is null or w.queue = any (array(${queuesSql()})) and (
     w.holds_key and ${key} or w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>') and ${key}
     or w.state in ('ready', 'scheduled') and starts_with(w.queue, '>') and w.slot = any (array(select ${slots}))))`;
}
