/** What waits: messages for their handler, effects for their destination. The functions are in the files beside this one. */
export const waitingSchema = `
create sequence inbox.position as bigint increment by 1024;
comment on sequence inbox.position is
  'Each call gives a block of 1,024 positions: the order in which messages were stored and effects were requested. This is not the order of commits, so nothing may read a queue "up to a position".';

create table inbox.waiting (
  position          bigint not null,
  stored_at         timestamptz not null default now(),
  due_at            timestamptz,
  expires_at        timestamptz,
  last_failed_at    timestamptz,
  digest            uuid,
  queue             text collate "C" not null,
  attempts          integer not null default 0,
  deferrals         integer not null default 0,
  slot              smallint not null,
  holds_key         boolean not null default false,
  state             text collate "C" not null default 'ready',
  tenant            text collate "C",
  producer          text collate "C",
  message_id        text collate "C",
  message_key       text collate "C",
  message_type      text collate "C",
  message_time      text collate "C",
  payload_key_id    text collate "C",
  fingerprint_mode  text collate "C",
  fingerprint       bytea,
  headers           text not null,
  payload           bytea,
  last_code         text collate "C",
  last_error        text,
  constraint waiting_pkey primary key (position),
  constraint waiting_state check (state in ('ready', 'scheduled', 'behind', 'quarantined', 'discarded')),
  constraint waiting_due check ((state = 'scheduled') = (due_at is not null))
);
create index waiting_ready on inbox.waiting (queue, slot, position) where state = 'ready';
create index waiting_scheduled on inbox.waiting (queue, slot, due_at) where state = 'scheduled';
create index waiting_line on inbox.waiting (queue, message_key, tenant, position) where holds_key;
create index waiting_behind on inbox.waiting (queue, position) where state = 'behind';
comment on table inbox.waiting is
  'Messages that are stored but not applied, and effects that are requested but not sent. A row is written once and deleted when it is settled. It is updated only after a failure. While nothing fails it has two index entries.';
comment on column inbox.waiting.queue is
  'Who it waits for: the name of a consumer, or ">" and the name of a destination. The name of a consumer cannot begin with ">".';
comment on column inbox.waiting.state is
  'ready: can be handled now. scheduled: can be handled from due_at on. behind: waits for an earlier message with the same key. quarantined: cannot be processed, and waits until someone retries, repairs or discards it. discarded: will not be processed; the body is kept until retention deletes it.';
comment on column inbox.waiting.digest is
  'The identity, as in message or effect. Null for a rejected message whose identity could not be read.';
comment on column inbox.waiting.attempts is
  'Failed attempts that count towards the limit. A decision about a quarantined message sets it to 0.';
comment on column inbox.waiting.deferrals is
  'How often in a row it was postponed for a reason outside the message. Only the delay grows with it.';
comment on column inbox.waiting.holds_key is
  'Later messages with the same key wait until this one is settled. False for everything that never failed, so the index waiting_line is empty while nothing fails.';
comment on column inbox.waiting.payload_key_id is 'The key that encrypts payload and headers. Null: they are not encrypted.';
comment on column inbox.waiting.fingerprint is
  'Of messages, and of an effect whose id was used before with another payload. For other effects see the table effect.';

create table inbox.slot (
  queue         text collate "C" not null,
  slot          smallint not null,
  lease_token   bigint not null default 0,
  leased_until  timestamptz,
  worker_id     uuid,
  taken_at      timestamptz,
  taken_to      bigint,
  suspect_to    bigint,
  ready_from    bigint not null default 0,
  due_from      timestamptz not null default '-infinity',
  next_ready    bigint not null default 0,
  next_due      timestamptz not null default '-infinity',
  next_at       timestamptz,
  next_xmax     xid8,
  whole_at      timestamptz,
  constraint slot_pkey primary key (queue, slot)
) with (fillfactor = 50);
create sequence inbox.lease as bigint;
comment on table inbox.slot is
  'The 64 slots of each queue. All messages with the same key are in one slot, and one worker at a time leases a slot.';
comment on column inbox.slot.lease_token is 'Raised with each lease. A worker with an older token cannot write anything.';
comment on column inbox.slot.leased_until is
  'Null: free. In the past: the worker died, or was paused for longer than its lease.';
comment on column inbox.slot.suspect_to is
  'A worker died, or lost its lease, with messages up to this position in hand. One of them may be the reason, so they run alone.';
comment on column inbox.slot.ready_from is
  'Searches for ready messages start at this position, so that they do not read index entries of settled rows, which remain while an old snapshot is open.';
comment on column inbox.slot.due_from is 'The same for scheduled messages and parked keys.';
comment on column inbox.slot.next_ready is
  'With next_due: the next marks, noted at next_at. They replace ready_from and due_from once every transaction below next_xmax has ended, so nothing can be committed behind a mark. For messages they do so after two seconds at the latest.';
comment on column inbox.slot.whole_at is
  'When the slot was last searched from its beginning. This happens once a minute and finds what was committed behind a mark.';

create table inbox.parked_key (
  queue        text collate "C" not null,
  tenant       text collate "C" not null,
  message_key  text collate "C" not null,
  slot         smallint not null,
  due_at       timestamptz not null,
  constraint parked_key_pkey primary key (queue, tenant, message_key)
);
create index parked_key_due on inbox.parked_key (queue, slot, due_at) where due_at < 'infinity';
comment on table inbox.parked_key is
  'Keys with a failed message that is not settled. Claims store later messages of the tenant with this key behind it. The row is deleted when nothing with the key holds it any more.';
comment on column inbox.parked_key.due_at is
  'When the worker that leases the slot looks at the key again. Only that worker sets it to infinity: the first message is quarantined, and the next decision sets it back.';

create table inbox.attempt (
  at               timestamptz not null default clock_timestamp(),
  position         bigint,
  digest           uuid,
  queue            text collate "C" not null,
  status           integer,
  took_ms          integer,
  outcome          text collate "C" not null,
  tenant           text collate "C",
  producer         text collate "C",
  message_id       text collate "C",
  handler_version  text collate "C",
  code             text collate "C",
  error            text,
  result           text,
  constraint attempt_outcome check (outcome in ('failed', 'sent', 'ambiguous', 'rejected', 'expired'))
);
create index attempt_digest on inbox.attempt (digest);
comment on table inbox.attempt is
  'One row for each failed attempt to handle a message that counts towards the limit, and one for each attempt to send an effect. An applied message has no row here: it is in message.';
comment on column inbox.attempt.outcome is
  'failed: not applied, or not accepted. sent: the destination confirmed it. ambiguous: the outcome is unknown, so it is sent again under the same id. rejected: it can never be sent; for a message, someone decided that it is not applied, and the entry in quarantine was purged. expired: it was too late to send it.';
comment on column inbox.attempt.result is 'The destination''s answer, as text, up to 4 KiB.';

create function inbox.slot_of(message_key text, digest uuid) returns smallint
language sql immutable parallel safe
return (case when message_key is null then get_byte(uuid_send(digest), 0)
             else hashtextextended(message_key collate "C", 0) end & 63)::smallint;
comment on function inbox.slot_of is
  'The slot of a message, 0 to 63: by its key, or by its digest if it has no key. The hash is that of hash partitions, which never changes.';

create function inbox.new_positions(amount integer) returns bigint[]
language plpgsql
as $function$
begin
  -- The transaction gets its number before its positions. So whoever waits for all transactions of a moment also waits for
  -- all positions that were given out by then.
  perform pg_catalog.pg_current_xact_id();
  if amount <= 1024 then
    return array[nextval('inbox.position')];
  end if;
  return array(select nextval('inbox.position') from generate_series(1, (amount + 1023) / 1024));
end
$function$;
comment on function inbox.new_positions is 'The first positions of as many blocks as are needed. See position_in.';

create function inbox.position_in(blocks bigint[], n bigint) returns bigint
language sql immutable parallel safe
return blocks[((n - 1) / 1024 + 1)::integer] + (n - 1) % 1024;
comment on function inbox.position_in is 'The nth position in blocks of 1,024, counted from 1.';
`;
