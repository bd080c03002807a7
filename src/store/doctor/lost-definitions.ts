import { InboxError } from "../../errors.ts";
import { showList } from "../../util/show-value.ts";
import { textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import { quoteSchema } from "../schema/schema-name.ts";

/** The inbox's views. A test compares this with the schema. */
export const viewNames: readonly string[] = ["any_entry", "ledger", "seen"];

/** The inbox's functions. `npm run schema` writes this list. */
export const functionNames = (): readonly string[] =>
  `accept_from add_producer advance_key ask_for_slots before_horizon cancel_by cancel_expired carry_out
   check_use claim claim_one close_entry copy_name deadlines decide declare_history
   digest_of end_waits finish finish_cancellations first_slot follow_clock follow_logs forget_history
   former_copy_name hand_of has_more history history_routes hold hold_copies in_closed
   is_adding_rows is_unclear iso_time keep_effects keep_history keeps_effects leave_to_relay line_of
   lock_entities lock_to_send lock_unsent look_again look_past marks_can_move meet_copy new_positions
   not_new note_lost_effects old_history own_slots park_keys parked_tenant pass_over passed_from
   position_in publish_horizon quarantine_conflicts quarantine_effects raise_mark raise_sequence raise_sequences rate_room
   ration refuse_cancelled refuse_moved renew_effects repeatable_for repeatable_ms replace_effect report_effect
   report_progress report_use resend_effects reserve restore_key result_route_at result_route_of rotate
   same_payload send send_bundle send_one settle slot_of slots_of_others sort_effects
   stamp store_behind_from take_effects_spread_in take_effects_spread_more take_spread_more unbundle unpack use_rate
   wait_for_key waiting_sources webhook_lines webhook_state webhooks_ahead webhooks_in_detour with_work withdraw_by`.split(
    /\s+/,
  );

/** Reads the catalog only. */
const lostSql = `
select 'view ' || v.name as name from pg_namespace n, unnest($2::text::name[]) as v (name)
 where n.nspname = $1::text and not exists (select from pg_class c where c.relnamespace = n.oid and c.relname = v.name offset 0)
union all
select 'function ' || f.name from pg_namespace n, unnest($3::text::name[]) as f (name)
 where n.nspname = $1::text and not exists (select from pg_proc p where p.pronamespace = n.oid and p.proname = f.name offset 0)`;

/** Throws `schema-missing` if views or functions that the inbox needs are gone. */
export async function checkDefinitions(store: StoreCore): Promise<void> {
  const values = [store.schema, textArray(viewNames), textArray(functionNames())];
  const lost = (await query<{ readonly name: string }>(store, lostSql, values)).map(({ name }) => name);
  // Only people read that view.
  if (lost.every((name) => name === "view seen")) return;
  throw new InboxError(
    "schema-missing",
    `Schema ${quoteSchema(store.schema)} has lost views or functions of the inbox (${showList(lost)}), perhaps to the schema tool of an ORM. ` +
      "Its tables are still there, so do not drop the schema. Copy the views and functions from a newly migrated database, " +
      'as "If views or functions are gone" in docs/operations/migration-tools.md shows.',
  );
}
