alter table inbox.quarantine add column if not exists delivery_fingerprint bytea;
insert into inbox.decided_entry (id, decided_at, first_failed_at, position, decision_id, digest, repaired_digest, queue, status, code,
                                 fingerprint, fingerprint_mode, repaired_fingerprint, repaired_mode, delivery_fingerprint)
select q.id, q.decided_at, q.first_failed_at, q.position, q.decision_id, q.digest, q.repaired_digest, q.queue, q.status, q.code,
       q.fingerprint, q.fingerprint_mode, q.repaired_fingerprint, q.repaired_mode, q.delivery_fingerprint
  from inbox.quarantine q
 where q.status <> 'open' and not starts_with(q.queue, '>');
-- Entries that were purged before this version, where the ledger still knows the message.
insert into inbox.decided_entry (id, decided_at, first_failed_at, digest, queue, status, code, fingerprint, fingerprint_mode)
select distinct on (a.digest) -row_number() over (), a.at, a.at, a.digest, a.queue, 'discarded', a.code, m.fingerprint,
       m.fingerprint_mode
  from inbox.attempt a
  join inbox.message m on m.digest = a.digest and m.processed_at is null
 where a.outcome = 'rejected' and a.code in ('discarded', 'repaired', 'late')
   and not exists (select from inbox.waiting w where w.position = m.position)
 order by a.digest, a.code = 'late' desc;
create or replace view inbox.any_entry as
  select id, decided_at, first_failed_at, position, decision_id, digest, repaired_digest, queue, status, code, fingerprint,
         fingerprint_mode, repaired_fingerprint, repaired_mode, delivery_fingerprint
    from inbox.quarantine
  union all
  select * from inbox.decided_entry;
alter table inbox.decision add column if not exists keeps_decisions boolean not null default false;
