import { convertedEffectMode, convertedHeadersMark } from "../../converted-effect.ts";

/** Marks encrypted headers, because the body is bound to the effect's former digest. */
export const markedHeaders = (column: string): string =>
  `regexp_replace(${column}, '^sealed:', '${convertedHeadersMark}')`;

/**
 * Effects are stored under the digest of today, so that a second request finds them. Those that still wait are marked, and the relay
 * sends them under their former digest.
 */
export const copyEffects = (): string => `
-- An effect waits or has an attempt, so its name is known.
create table inbox.v13_effect_digest as
select distinct on (e.digest) e.digest as former, inbox.v13_digest('>' || e.destination, e.tenant, e.producer, e.effect_id) as digest
  from (select digest, destination, tenant, producer, effect_id from inbox.v13_outbox
        union all select digest, destination, tenant, producer, effect_id from inbox.v13_outbox_attempt
        union all select digest, destination, tenant, producer, effect_id from inbox.v13_outbox_refusal) e;
analyze inbox.v13_effect_digest;

do $names$
begin
  if exists (select from inbox.v13_outbox_id f where not exists (select from inbox.v13_effect_digest d where d.former = f.digest)) then
    raise object_not_in_prerequisite_state using message =
      'Some effects in outbox_id have no row in outbox or outbox_attempt, so a second request would send them again. Restore these rows, or delete the effects from outbox_id. Nothing was changed.';
  end if;
end
$names$;

insert into inbox.effect (digest, position, requested_at, fingerprint)
select d.digest, f.position + s.positions, f.recorded_at, substr(f.fingerprint, 1, 16)
  from inbox.v13_outbox_id f join inbox.v13_effect_digest d on d.former = f.digest, inbox.v13_shift s
 order by f.position;

-- A discard is not an attempt. The entry in quarantine has its time and reason.
insert into inbox.attempt (at, position, digest, queue, status, took_ms, outcome, tenant, producer, message_id, code, error, result)
select a.at, a.position + s.positions, d.digest, '>' || a.destination, a.status, a.took_ms, a.outcome, a.tenant, a.producer,
       a.effect_id, a.code, a.error, a.result
  from inbox.v13_outbox_attempt a join inbox.v13_effect_digest d on d.former = a.digest, inbox.v13_shift s
 where a.outcome <> 'discarded';

insert into inbox.waiting
  (position, stored_at, due_at, expires_at, last_failed_at, digest, queue, attempts, deferrals, slot, holds_key, state, tenant,
   producer, message_id, message_key, message_type, message_time, payload_key_id, fingerprint_mode, fingerprint, headers,
   payload, last_code, last_error)
select o.position + s.positions, o.asked_at, o.due_at, o.expires_at, o.last_at, d.digest, '>' || o.destination, o.counted,
       o.attempts - o.counted, inbox.v13_slot(o.effect_key, d.digest),
       o.effect_key is not null and o.state in ('scheduled', 'behind', 'quarantined'),
       case when o.state = 'aside' then 'quarantined' else o.state end, o.tenant, o.producer, o.effect_id, o.effect_key,
       o.effect_type, o.effect_time, o.payload_key_id, '${convertedEffectMode}',
       case when o.last_code = 'effect-conflict' then coalesce(substr(sha256(o.payload), 1, 16), '') end,
       ${markedHeaders("o.headers")}, o.payload, o.last_code, o.last_error
  from inbox.v13_outbox o join inbox.v13_effect_digest d on d.former = o.digest, inbox.v13_shift s
union all
select r.position + s.positions, r.asked_at, null, null, r.refused_at, d.digest, '>' || r.destination, r.attempts, 0,
       inbox.v13_slot(r.effect_key, d.digest), false, 'discarded', r.tenant, r.producer, r.effect_id, r.effect_key,
       r.effect_type, null, r.payload_key_id, '${convertedEffectMode}', null, ${markedHeaders("r.headers")}, r.payload,
       r.code, r.error
  from inbox.v13_outbox_refusal r join inbox.v13_effect_digest d on d.former = r.digest, inbox.v13_shift s
 where r.status = 'discarded' and r.headers is not null;

insert into inbox.quarantine
  (id, position, digest, status, first_failed_at, last_failed_at, attempts, payload_bytes, queue, tenant, producer, message_id,
   message_key, message_type, fingerprint, fingerprint_mode, code, error, error_shape, error_group, previous_id, decision_id,
   decided_at, repaired_digest, original_headers, original_payload, original_key_id)
overriding system value
select r.id + s.entries, r.position + s.positions, d.digest, r.status,
       least(r.refused_at, (select min(a.at) from inbox.v13_outbox_attempt a where a.digest = r.digest and a.position = r.position)),
       r.refused_at, r.attempts, r.payload_bytes, '>' || r.destination, r.tenant, r.producer, r.effect_id, r.effect_key,
       r.effect_type, coalesce(w.fingerprint, f.fingerprint, ''), 'b', r.code, r.error, r.error_shape, r.error_group,
       r.again_of + s.entries, r.decision_id + s.decisions, r.decided_at, own.digest, ${markedHeaders("own.headers")},
       own.payload, own.payload_key_id
  from inbox.v13_outbox_refusal r
 cross join inbox.v13_shift s
  join inbox.v13_effect_digest d on d.former = r.digest
  left join inbox.effect f on f.digest = d.digest
  left join inbox.waiting w on w.position = r.position + s.positions
  left join lateral (select d.digest, r.headers, r.payload, r.payload_key_id where r.status = 'repaired') own on true;
select setval('inbox.quarantine_id_seq', greatest(s.entries, (select max(id) from inbox.quarantine))) from inbox.v13_shift s;`;
