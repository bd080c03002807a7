/** Keeps decisions after their entries are purged, and what replays have taken after their ids are deleted. */
export const lastingDecisions: string = `
alter table inbox.quarantine add column delivery_fingerprint bytea;
comment on column inbox.quarantine.delivery_fingerprint is
  'For a delivery without any readable message: the hash of its body as it arrived. The entry may only have what a decoder made of it.';

create table inbox.decided_entry (
  id                    bigint not null,
  decided_at            timestamptz not null,
  first_failed_at       timestamptz not null,
  position              bigint,
  decision_id           bigint,
  digest                uuid,
  repaired_digest       uuid,
  queue                 text collate "C" not null,
  status                text collate "C" not null,
  code                  text collate "C" not null,
  fingerprint           bytea not null,
  fingerprint_mode      text collate "C" not null,
  repaired_fingerprint  bytea,
  repaired_mode         text collate "C",
  delivery_fingerprint  bytea,
  constraint decided_entry_pkey primary key (id, decided_at)
);
comment on table inbox.decided_entry is
  'What stays of a decided entry of quarantine when it is purged: digests and fingerprints, and no payload, error, key or message id. Never deleted. Read it through any_entry.';
comment on column inbox.decided_entry.id is 'Of the entry. Negative: a release before 0.4.0 had purged it, and the ledger still knew the message.';

insert into inbox.decided_entry
select q.id, q.decided_at, q.first_failed_at, q.position, q.decision_id, q.digest, q.repaired_digest, q.queue, q.status, q.code,
       q.fingerprint, q.fingerprint_mode, q.repaired_fingerprint, q.repaired_mode, q.delivery_fingerprint
  from inbox.quarantine q
 where q.status <> 'open' and not starts_with(q.queue, '>');
insert into inbox.decided_entry (id, decided_at, first_failed_at, digest, queue, status, code, fingerprint, fingerprint_mode)
select distinct on (a.digest) -row_number() over (), a.at, a.at, a.digest, a.queue, 'discarded', a.code, m.fingerprint,
       m.fingerprint_mode
  from inbox.attempt a
  join inbox.message m on m.digest = a.digest and m.processed_at is null
 where a.outcome = 'rejected' and a.code in ('discarded', 'repaired', 'late')
   and not exists (select from inbox.waiting w where w.position = m.position)
 order by a.digest, a.code = 'late' desc;
create index decided_entry_digest on inbox.decided_entry (digest);
create index decided_entry_repaired on inbox.decided_entry (repaired_digest) where repaired_digest is not null;

create view inbox.any_entry as
  select id, decided_at, first_failed_at, position, decision_id, digest, repaired_digest, queue, status, code, fingerprint,
         fingerprint_mode, repaired_fingerprint, repaired_mode, delivery_fingerprint
    from inbox.quarantine
  union all
  select * from inbox.decided_entry;
comment on view inbox.any_entry is
  'Every entry that quarantine has or had. Ask here what was decided about a message. An entry may appear twice.';

alter table inbox.decision add column keeps_decisions boolean not null default false;
comment on column inbox.decision.keeps_decisions is
  'For a purge: whether it wrote decided_entry. False: a release before 0.4.0 ran it, and deleted decisions with the entries.';

create table inbox.replayed (
  digest            uuid not null,
  fingerprint       bytea not null,
  fingerprint_mode  text collate "C" not null,
  constraint replayed_pkey primary key (digest)
);
comment on table inbox.replayed is
  'The messages that the ledger had under the name of a replay, when a run began or ended. Never deleted, so no later run takes them again.';

create table inbox.replay_memory (
  consumer      text collate "C" not null,
  copied_at     timestamptz not null,
  was_running   boolean not null,
  forgotten_to  timestamptz,
  constraint replay_memory_pkey primary key (consumer)
);
comment on table inbox.replay_memory is 'For each name of a replay: how complete the table replayed is.';
comment on column inbox.replay_memory.copied_at is 'When the ledger was last copied to replayed.';
comment on column inbox.replay_memory.was_running is 'Whether a process was using the name then.';
comment on column inbox.replay_memory.forgotten_to is
  'Messages that were applied before this time may be neither in the ledger nor in replayed. Null: there are none.';

create table inbox.former_name (
  consumer  text collate "C" not null,
  former    text collate "C" not null,
  constraint former_name_pkey primary key (consumer, former)
);
comment on table inbox.former_name is
  'Consumers that were renamed, by the option formerConsumer. The decisions and effects of former count for consumer.';

create table inbox.schema_pattern (
  consumer  text collate "C" not null,
  pattern   text collate "C" not null,
  constraint schema_pattern_pkey primary key (consumer, pattern)
);
comment on table inbox.schema_pattern is
  'Consumers that work in many schemas, with their option schemas. Only the default schema has rows. They tell a replay or a command that its schema belongs to a tenant.';
`;
