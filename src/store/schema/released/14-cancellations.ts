import { cancellationsTaking } from "./14-cancellations-taking.ts";

// A cancellation runs in a transaction of the application, which may stay open for long. So it keeps no lock that a relay would wait
// for: not on a slot, a parked key, or an effect in hand.
// Rows are passed as `record`. When Citus takes a table over, a parameter of its row type would come to mean the shard.
const statements = `
alter table inbox.slot add column in_hand bigint[], add column lost bigint[];
comment on column inbox.slot.in_hand is 'The effects that were handed out with the last lease. Null: there was no lease since this column exists.';
comment on column inbox.slot.lost is 'Effects that were in hand when a lease ran out. Their relay may have sent them, or may still do so.';

alter table inbox.waiting add column replaced_for uuid[];
comment on column inbox.waiting.replaced_for is
  'For the last 1,000 messages whose handlers replaced this effect: a digest that all versions of the consumer share, and that of the version which did it.';

alter table inbox.decision drop constraint decision_kind;
alter table inbox.decision add constraint decision_kind
  check (kind in ('retry', 'apply', 'repair', 'discard', 'purge', 'window', 'erase', 'retire', 'retire-source', 'pause', 'resume', 'cancel'));

create table inbox.cancellation (
  id           uuid not null,
  position     bigint not null,
  queue        text collate "C" not null,
  slot         smallint not null,
  pending      boolean not null,
  tenant       text collate "C" not null,
  message_key  text collate "C",
  constraint cancellation_pkey primary key (queue, slot, id)
);
comment on table inbox.cancellation is
  'Cancellations and replacements that leave work for the next relay that takes the slot. That relay deletes the row. The lasting record of a cancellation is an attempt with the code "cancelled".';
comment on column inbox.cancellation.pending is
  'True: the effect was in hand, and is withdrawn unless it has been sent. False: only its key has to go on.';

create function inbox.hand_of(queue_name text, slot_number smallint) returns bigint[]
language plpgsql
set jit = off
as $function$
declare
  looked_at constant timestamptz := clock_timestamp();
  held inbox.slot;
begin
  select s.* into held from inbox.slot s where s.queue = queue_name and s.slot = slot_number;
  if held.in_hand is null then
    return array(select w.position from inbox.waiting w
                  where w.queue = queue_name and w.slot = slot_number and (w.state = 'ready' or w.state = 'scheduled' and w.due_at <= looked_at)
                    and w.position <= greatest(held.taken_to, held.suspect_to));
  end if;
  -- Without those whose failure is recorded. Both conditions are needed if the clock went back.
  return array(select w.position from inbox.waiting w
                where w.position = any (held.in_hand) and held.leased_until is not null
                  and (w.last_failed_at >= held.taken_at and (w.state = 'quarantined' or w.due_at > looked_at)) is not true);
end
$function$;
comment on function inbox.hand_of is 'The effects of a slot that a relay has taken, and whose outcome it has not recorded.';

create function inbox.close_entry(at_position bigint, decided text, why text) returns void
language plpgsql
set jit = off
as $function$
declare
  now_at constant timestamptz := clock_timestamp();
  entry record;
  decision bigint;
begin
  select q.id, q.queue, q.producer into entry from inbox.quarantine q where q.position = at_position and q.status = 'open';
  insert into inbox.decision (kind, queue, decided_by, reason, subject, matched, done, finished_at)
  values (decided, entry.queue, entry.producer, why, jsonb_build_object('id', entry.id::text), 1, 1, now_at)
  returning id into decision;
  update inbox.quarantine q
     set status = case when decided = 'discard' then 'discarded' else 'retried' end, decision_id = decision, decided_at = now_at
   where q.id = entry.id;
end
$function$;
comment on function inbox.close_entry is 'Records a decision of its producer about a quarantined effect: discard or retry.';

create function inbox.withdraw(at_position bigint, is_lost boolean) returns void
language plpgsql
set jit = off
as $function$
declare
  effect inbox.waiting;
begin
  select w.* into effect from inbox.waiting w where w.position = at_position;
  if effect.state = 'quarantined' then
    perform inbox.close_entry(at_position, 'discard', 'The effect was cancelled.');
    update inbox.waiting w set state = 'discarded', holds_key = false where w.position = at_position;
  else
    delete from inbox.waiting w where w.position = at_position;
  end if;
  insert into inbox.attempt (position, digest, queue, outcome, tenant, producer, message_id, code)
  values (at_position, effect.digest, effect.queue, case when is_lost then 'ambiguous' else 'rejected' end, effect.tenant,
          effect.producer, effect.message_id, 'cancelled');
end
$function$;
comment on function inbox.withdraw is
  'Takes an effect that the caller has locked out of its queue for good. Its row in effect stays, so requesting it again adds nothing.';

create function inbox.unbundle(queue_name text, identity uuid, effect_id text) returns void
language plpgsql
set jit = off
as $function$
declare
  one record;
  requested_time text;
begin
  select b.position + e.n - 1 as position, b.requested_at, e.tenant, e.producer, (b.keys::text[])[e.n] as key,
         (b.types::text[])[e.n] as type, (b.times::text[])[e.n] as time, (b.headers::text[])[e.n] as headers,
         decode((b.payloads::text[])[e.n], 'base64') as payload
    into one
    from inbox.effect_bundle b
   cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[]) with ordinality as e (tenant, producer, id, n)
   where b.queue = queue_name and e.id = effect_id and inbox.digest_of(b.queue, e.tenant, e.producer, e.id) = identity
   limit 1;
  if not found then
    return;
  end if;
  insert into inbox.effect (digest, position, requested_at, fingerprint)
  values (identity, one.position, one.requested_at, coalesce(substr(sha256(one.payload), 1, 16), ''))
  on conflict (digest) do nothing;
  if found then
    requested_time := coalesce(one.time, inbox.iso_time(one.requested_at));
    insert into inbox.waiting
      (position, stored_at, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time, headers, payload)
    values (one.position, one.requested_at, identity, queue_name, inbox.slot_of(one.key, identity), one.tenant, one.producer,
            effect_id, one.key, one.type, requested_time, one.headers, one.payload);
  end if;
end
$function$;
comment on function inbox.unbundle is 'Gives one effect of a bundle its own rows. unpack then skips it, as it skips any copy.';

create function inbox.is_unclear(outcome text, code text, result text) returns boolean
language sql immutable
as $function$
  select case outcome when 'ambiguous' then true
                      when 'failed' then result is distinct from 'not accepted'
                      when 'expired' then code is not null
                      else code is not distinct from 'crashed' end
$function$;
comment on function inbox.is_unclear is
  'Whether an attempt to send an effect may have arrived without a confirmation. Relays before 0.4.0 recorded a 500 as failed too, so a failure is a proof only with the result "not accepted".';

create function inbox.lock_unsent(
  proof text, queue_name text, identity uuid, bundled_id text,
  out standing text, out unclear boolean, out is_lost boolean, out effect record)
language plpgsql
set jit = off
as $function$
declare
  at_position bigint;
  is_sent boolean;
begin
  if proof <> transaction_timestamp()::text then
    raise exception 'Two statements ran in two transactions.' using errcode = '25P01';
  end if;
  if bundled_id is not null and not exists (select from inbox.effect f where f.digest = identity) then
    perform inbox.unbundle(queue_name, identity, bundled_id);
  end if;
  select f.position into at_position from inbox.effect f where f.digest = identity;
  if not found then
    standing := 'unknown';
    return;
  end if;
  begin
    -- The first round has no lock. A relay that records its outcomes would wait for it.
    for round in 1..2 loop
      if round = 2 then
        -- In the order in which decisions lock them.
        perform from inbox.quarantine q where q.position = at_position and q.status = 'open' for update;
        perform from inbox.waiting w where w.position = at_position for update;
      end if;
      select w.* into effect from inbox.waiting w where w.position = at_position and w.state <> 'discarded';
      standing := case when found then 'locked' else 'ended' end;
      exit when standing = 'ended';
      if at_position = any (inbox.hand_of(queue_name, effect.slot)) then
        standing := 'in-hand';
        raise exception 'Releases the locks.' using errcode = 'TI001';
      end if;
    end loop;
    if standing = 'locked' and (effect.state = 'ready' or effect.due_at <= clock_timestamp())
       and pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
      -- This snapshot does not show a newer lease. Locking the slot fails if there is one.
      begin
        perform from inbox.slot s where s.queue = queue_name and s.slot = effect.slot for share nowait;
        raise exception 'Releases the lock.' using errcode = 'TI001';
      exception
        when sqlstate 'TI001' then null;
        when lock_not_available then raise exception 'A relay is taking this effect.' using errcode = '40001';
      end;
    end if;
  exception when sqlstate 'TI001' then
    return;
  end;
  is_lost := exists (select from inbox.slot s where s.queue = queue_name and s.slot = effect.slot and at_position = any (s.lost));
  select bool_or(a.outcome = 'sent'), is_lost or coalesce(bool_or(inbox.is_unclear(a.outcome, a.code, a.result)), false)
    into is_sent, unclear
    from inbox.attempt a where a.digest = identity;
  if is_sent then
    standing := 'sent';
  end if;
end
$function$;
comment on function inbox.lock_unsent is
  'Where an effect stands: unknown, sent, ended without a confirmation, in-hand, or locked, so that no relay can take it. unclear: an attempt may have arrived. bundled_id: its id, if it may be in a bundle.';

create function inbox.leave_to_relay(effect record, is_pending boolean) returns void
language plpgsql
set jit = off
as $function$
declare
  new_id constant uuid := gen_random_uuid();
begin
  if is_pending or effect.holds_key then
    insert into inbox.cancellation (id, position, queue, slot, pending, tenant, message_key)
    values (new_id, effect.position, effect.queue, effect.slot, is_pending, effect.tenant, effect.message_key);
  end if;
end
$function$;
comment on function inbox.leave_to_relay is 'Notes what is left to do after a cancellation or a replacement, if anything.';

create function inbox.cancel(proof text, queue_name text, identity uuid, bundled_id text) returns text
language plpgsql
set jit = off
as $function$
declare
  seen record;
  effect inbox.waiting;
begin
  seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  effect := seen.effect;
  if seen.standing = 'locked' then
    perform inbox.withdraw(effect.position, seen.is_lost);
  end if;
  if seen.standing in ('locked', 'in-hand') then
    perform inbox.leave_to_relay(effect, seen.standing = 'in-hand');
  end if;
  return case when seen.standing = 'unknown' then 'unknown'
              when seen.standing = 'sent' then 'already-sent'
              when seen.standing = 'in-hand' or seen.unclear then 'may-have-been-sent'
              else 'cancelled' end;
end
$function$;
comment on function inbox.cancel is
  'Cancels an effect in the current transaction. After the commit no relay takes it again. Returns cancelled only if it has never arrived and never will. proof: as for send.';

create function inbox.replace_effect(
  proof text, queue_name text, identity uuid, bundled_id text, new_key text, new_type text, new_time text, new_headers text,
  new_payload bytea, new_key_id text, new_fingerprint bytea, delay bigint, lifetime bigint, cause uuid, own_cause uuid)
returns text
language plpgsql
set jit = off
as $function$
declare
  seen record;
  effect inbox.waiting;
  now_at timestamptz;
  due timestamptz;
  expires timestamptz;
begin
  seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  effect := seen.effect;
  if seen.standing in ('locked', 'in-hand') and new_key is not null and new_key is distinct from effect.message_key then
    return 'other-key';
  elsif seen.standing = 'unknown' then
    return 'unknown';
  elsif seen.standing = 'sent' then
    return 'already-sent';
  elsif seen.standing = 'in-hand' or seen.unclear then
    return 'may-have-been-sent';
  elsif seen.standing = 'ended'
     or exists (select from inbox.cancellation c
                 where c.queue = queue_name and c.slot = effect.slot and c.position = effect.position and c.pending) then
    return 'cancelled';
  elsif cause = any (effect.replaced_for) and own_cause <> all (effect.replaced_for) then
    -- Another version has done it for this message, and perhaps for later messages since.
    return 'replaced';
  end if;
  if cause is not null and own_cause <> all (coalesce(effect.replaced_for, '{}')) then
    effect.replaced_for := (array[cause, own_cause] || effect.replaced_for)[1:2000];
  end if;
  if effect.state = 'quarantined' then
    perform inbox.close_entry(effect.position, 'retry', 'The effect was replaced.');
  end if;
  now_at := clock_timestamp();
  due := now_at + coalesce(delay, 0) * interval '1 millisecond';
  expires := now_at + lifetime * interval '1 millisecond';
  new_time := coalesce(new_time, inbox.iso_time(due));
  -- Scheduled even without a delay: the marks of its slot may have passed its position.
  update inbox.waiting w
     set state = 'scheduled', due_at = due, expires_at = expires, holds_key = w.message_key is not null, attempts = 0,
         deferrals = 0, last_failed_at = null, last_code = null, last_error = null, message_type = new_type,
         message_time = new_time, headers = new_headers, payload = new_payload, payload_key_id = new_key_id,
         fingerprint = new_fingerprint, replaced_for = effect.replaced_for
   where w.position = effect.position;
  -- None of them has arrived. They would count against retry.maxElapsedMs of the new body.
  delete from inbox.attempt a where a.digest = identity;
  perform inbox.leave_to_relay(effect, false);
  return 'replaced';
end
$function$;
comment on function inbox.replace_effect is
  'Gives an effect that has never arrived another body and time, in the current transaction. It keeps its place among the effects of its key. The table effect keeps the first fingerprint, so a copy of the first request changes nothing. cause and own_cause: see waiting.replaced_for.';
`;

/** Lets an effect be cancelled or replaced, beside relays of all releases. */
export const cancellations = (): string => statements + cancellationsTaking;
