/** Stored and quarantined messages, their attempts, and responses. Messages keep their positions, and entries their numbers. */
export const copyMessages = `
-- For all copied attempts. The upgrade that adds this column restores its default.
alter table inbox.attempt alter column predates_window set default true;
insert into inbox.attempt (at, digest, queue, outcome, tenant, producer, message_id, handler_version, code, error)
select failed_at, digest, consumer, 'failed', tenant, producer, message_id, handler_version, code, error
  from inbox.v13_attempt order by id;

insert into inbox.waiting
  (position, stored_at, due_at, last_failed_at, digest, queue, attempts, deferrals, slot, holds_key, state, tenant, producer,
   message_id, message_key, message_type, message_time, payload_key_id, fingerprint_mode, fingerprint, headers, payload,
   last_code, last_error)
select p.position, p.received_at, p.due_at, (select max(a.failed_at) from inbox.v13_attempt a where a.digest = p.digest),
       p.digest, p.consumer, p.attempts, p.deferrals, inbox.v13_slot(p.message_key, p.digest),
       p.state = 'behind' or k.consumer is not null, p.state, p.tenant, p.producer, p.message_id, p.message_key,
       p.message_type, p.message_time, p.payload_key_id, inbox.v13_mode(p.fingerprint_mode), substr(p.fingerprint, 1, 16),
       p.headers, p.payload, p.last_code, p.last_error
  from inbox.v13_pending p
  left join inbox.v13_parked_key k on k.consumer = p.consumer and k.message_key = p.message_key
union all
select q.position, q.first_failed_at, null, q.last_failed_at, q.digest, q.consumer, q.attempts, 0,
       coalesce(inbox.v13_slot(q.message_key, q.digest), 0),
       q.status = 'open' and q.blocking and q.message_key is not null and q.tenant is not null,
       case when q.status = 'open' then 'quarantined' else 'discarded' end, q.tenant, q.producer, q.message_id, q.message_key,
       q.message_type, q.message_time, q.payload_key_id, inbox.v13_mode(q.fingerprint_mode), substr(q.fingerprint, 1, 16),
       q.headers, q.payload, q.code, q.error
  from inbox.v13_quarantine q
 where q.status in ('open', 'discarded');

-- Of several bodies with one id, the ledger names the one that will run, or else the first one that is not a conflict.
update inbox.message m set position = w.position, stored_at = w.stored_at
  from (select distinct on (digest) digest, position, stored_at from inbox.waiting
         order by digest, state in ('quarantined', 'discarded'), last_code is not distinct from 'payload-conflict', position) w
 where m.digest = w.digest and m.processed_at is null;

insert into inbox.quarantine
  (id, position, digest, status, first_failed_at, last_failed_at, attempts, deliveries, payload_bytes, queue, tenant, producer,
   message_id, message_key, message_type, raw_identity, fingerprint, fingerprint_mode, code, error, error_shape, error_group,
   handler_version, previous_id, decision_id, decided_at, repaired_digest, repaired_fingerprint, repaired_mode,
   original_headers, original_payload, original_key_id)
overriding system value
select q.id, q.position, q.digest, q.status, q.first_failed_at, q.last_failed_at, q.attempts, q.deliveries, q.payload_bytes,
       q.consumer, q.tenant, q.producer, q.message_id, q.message_key, q.message_type, q.raw_identity,
       substr(q.fingerprint, 1, 16), inbox.v13_mode(q.fingerprint_mode), q.code, q.error, q.error_shape, q.error_group,
       q.handler_version, q.again_of, q.decision_id, q.decided_at, r.digest, substr(r.fingerprint, 1, 16),
       inbox.v13_mode(r.fingerprint_mode), own.headers, own.payload, own.payload_key_id
  from inbox.v13_quarantine q
  left join inbox.v13_repair r on r.entry_id = q.id
  left join lateral (select q.headers, q.payload, q.payload_key_id where q.status in ('retried', 'repaired')) own on true;

insert into inbox.response (digest, consumer, status, headers, body, answered_at)
select digest, consumer, status,
       case when request = '' then headers
            else '{":request":' || to_json(request) || case when headers = '{}' then '' else ',' end || substr(headers, 2) end,
       body, answered_at
  from inbox.v13_answer;`;

/** Slots, parked keys and the next position, for messages and effects alike. */
export const buildQueues = `
insert into inbox.slot (queue, slot)
select q.queue, generate_series(0, 63) from (select distinct queue from inbox.waiting) q;

insert into inbox.parked_key (queue, tenant, message_key, slot, due_at)
select distinct on (queue, tenant, message_key) queue, tenant, message_key, slot,
       case when state = 'quarantined' then 'infinity' else coalesce(due_at, now()) end
  from inbox.waiting where holds_key
 order by queue, tenant, message_key, position;

select setval('inbox.position', s.positions + o.last_value) from inbox.v13_shift s, inbox.v13_outbox_position o;
analyze inbox.waiting, inbox.quarantine, inbox.effect, inbox.attempt;`;
