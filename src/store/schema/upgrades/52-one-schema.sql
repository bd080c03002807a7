drop function if exists
  inbox.accept(text, text, int, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[], bigint[]),
  inbox.store_behind(text, text, bool, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[]),
  inbox.call_earlier(text, text[], bigint[], int), inbox.cancel(text, text, uuid, text),
  inbox.first_kept(text, text[], bool, text[], text[]), inbox.first_waiting(text, text[], bool, text[], text[]),
  inbox.look(text, smallint, int, bigint, timestamptz), inbox.look_for(text, smallint, int, bigint, timestamptz, text[]),
  inbox.take(text, uuid, int, int, int, bigint, smallint[], bigint[]),
  inbox.take_effects(text, uuid, int, int, int, bigint, smallint[], bigint[], text[]),
  inbox.take_from(text, uuid, int, int, int, bigint, smallint[], bigint[], text[]);

-- If 0.12.0 misses one of their names, its doctor fails, and it reports no other problem.
do $names$
declare
  name text;
begin
  foreach name in array '{accept,call_earlier,cancel,first_kept,first_waiting,look,look_for,store_behind,take,take_effects,take_from}'::text[] loop
    continue when to_regprocedure('inbox.' || name || '()') is not null;
    execute format('create function inbox.%I() returns void language sql as %L', name, '');
  end loop;
end
$names$;

-- Comments now stand only in the sources. Objects are listed by name, because the schema may also hold those of the application.
do $comments$
declare
  usual_wait constant text := current_setting('lock_timeout');
  ours regclass;
  command text;
begin
  -- A comment is not worth a wait for a vacuum.
  perform set_config('lock_timeout', '10ms', true);
  for ours in select to_regclass('inbox.' || name) from unnest(string_to_array(
      'any_entry attempt bookmark breaker cancellation decided_entry decision declared_route effect effect_bundle effect_key '
      'entity former_name generation horizon_mark housekeeping inbox_history lease ledger ledger_stretch log log_owner message '
      'message_closed migration parked_key position quarantine rate replay replay_memory replayed response retention '
      'retention_guard route route_tally schema_pattern seen slot source stretch tally timeline waiting worker', ' ')) as name loop
    begin
      for command in
        select format('comment on %s %s is null', regexp_replace(o.type, '.* column$', 'column'), o.identity)
          from pg_description d, pg_identify_object(d.classoid, d.objoid, d.objsubid) o
         where d.classoid = 'pg_class'::regclass and d.objoid = ours
      loop
        execute command;
      end loop;
    exception when lock_not_available then null;
    end;
  end loop;
  perform set_config('lock_timeout', usual_wait, true);
  for command in
    select format('comment on function %s is null', min(p.oid)::regprocedure) from pg_proc p
     where p.pronamespace = (select relnamespace from pg_class where oid = 'inbox.message'::regclass) and p.proname = any (string_to_array(
      'accept_from advance_key ask_for_slots before_horizon cancel_by cancel_expired carry_out check_use claim claim_one '
      'close_entry copy_name deadlines decide declare_history digest_of finish finish_cancellations follow_clock follow_logs '
      'forget_history former_copy_name hand_of has_more history history_routes hold hold_copies in_closed is_unclear iso_time '
      'keep_effects keep_history keeps_effects leave_to_relay line_of lock_entities lock_to_send lock_unsent look_again '
      'look_past marks_can_move meet_copy new_positions not_new old_history park_keys pass_over passed_from position_in '
      'publish_horizon quarantine_conflicts quarantine_effects raise_mark raise_sequence raise_sequences rate_room ration '
      'refuse_moved renew_effects replace_effect report_progress report_use resend_effects reserve restore_key rotate send '
      'send_bundle send_one settle slot_of slots_of_others stamp store_behind_from take_effects_spread take_effects_spread_in '
      'take_effects_spread_more take_spread take_spread_more unbundle unpack use_rate wait_for_key waiting_sources '
      'webhook_lines webhook_state webhooks_ahead webhooks_in_detour with_work withdraw withdraw_by', ' '))
     group by p.proname having count(*) = 1
  loop
    execute command;
  end loop;
end
$comments$;
