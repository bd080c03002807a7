-- Today's tables, with their indexes and first rows. A database gets each table that it lacks from here. See README.md before you change one.

-- One row for each version that the schema has reached. Never rewrite the first row: copy_name reads its xmin.
create table inbox.migration (
  version         integer not null,
  -- The release that installed it. Up to 0.12.0: the name of a step.
  name            text not null,
  -- The oldest release that can work with the schema since this version. Processes of older releases refuse to start.
  oldest_release  text not null,
  applied_at      timestamptz not null default clock_timestamp(),
  constraint migration_pkey primary key (version)
);

-- One row for each message that a consumer has claimed. The insert is the claim, and it commits together with the handler's work.
create table inbox.message (
  -- The first 16 bytes of SHA-256 over consumer, tenant, producer and id, each preceded by its length.
  digest            uuid not null,
  -- When the transaction that applied it began. Null: its body is in waiting, and it is not applied.
  processed_at      timestamptz,
  -- Where its body is in waiting. Null once it is applied.
  position          bigint,
  -- When it was stored to be applied later. Null: it was applied at once.
  stored_at         timestamptz,
  consumer          text collate "C" not null,
  tenant            text collate "C" not null,
  producer          text collate "C" not null,
  message_id        text collate "C" not null,
  -- b: payloads are compared by their bytes. j: JSON by what it means. j-/a,/b: JSON without these JSON pointers.
  fingerprint_mode  text collate "C" not null,
  -- The version of the handler that applied it, or that was running when it was stored. Empty: no handler ran, because a newer
  -- version of its entity was applied while it waited.
  handler_version   text collate "C" not null,
  -- The first 16 bytes of SHA-256 of the payload, or 8 bytes if JSON was compared by what it means. Empty without a payload.
  fingerprint       bytea not null,
  -- The record that brought it, such as payments[3]@1234. Null: unknown, or not kept, to save space.
  origin            text collate "C",
  constraint message_pkey primary key (digest)
) with (autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 10000);

-- The previous generation of message, with applied messages only. It is only read. A rotation empties it, and the two tables swap
-- names.
create table inbox.message_closed (
  like inbox.message including all
) with (autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 10000);

-- What an HTTP caller got, or what a handler returned (keepResults), written in the transaction that applied the message. A
-- duplicate gets it again.
create table inbox.response (
  digest          uuid not null,
  consumer        text collate "C" not null,
  -- 0: the result of a handler, as JSON. Otherwise the status of an HTTP response.
  status          smallint not null,
  -- The key that encrypts headers and body. Null: they are not encrypted.
  payload_key_id  text collate "C",
  -- A JSON object. ":request" holds the method and target of the request if the key of the request belongs to them.
  headers         text not null,
  body            bytea not null,
  answered_at     timestamptz not null default clock_timestamp(),
  constraint response_pkey primary key (digest)
);

-- One row for each entity of a consumer with protect: versions(). Retention does not delete it: without it, an old version would
-- be new again.
create table inbox.entity (
  -- The newest version that is applied. It is written together with the handler's work.
  version   bigint,
  consumer  text collate "C" not null,
  tenant    text collate "C" not null,
  entity    text collate "C" not null,
  constraint entity_pkey primary key (consumer, tenant, entity)
) with (fillfactor = 80);

-- How far each source of a consumer has come. Retention counts the age of a message by this clock, which stops while the source
-- makes no progress.
create table inbox.source (
  consumer      text collate "C" not null,
  -- Empty: any use of the consumer. This counts only while it has no other source.
  source        text collate "C" not null,
  -- When it had caught up for the first time. Nothing is known about the time before.
  since         timestamptz,
  -- Everything that the source had at this time is settled.
  caught_up_at  timestamptz,
  -- When that was last reported.
  advanced_at   timestamptz,
  -- How often its workers report. A source that did not advance for four times as long makes no progress.
  every_ms      integer not null,
  -- How long its broker keeps messages, if that is known and not forever.
  kept_ms       bigint,
  -- Times without progress. They do not count as age.
  stopped       tstzmultirange not null default '{}',
  -- For any use of the consumer, if its messages come from queues or callers: the history of the server when this was last
  -- reported. Null: commits waited for a standby, which has them all if it takes over.
  history       text collate "C",
  history_at    timestamptz,
  -- A failover may have lost what was applied in this time. Null: there was none, or someone has dealt with it.
  lost          tstzrange,
  -- For any use of the consumer: the copy of the tables when this was last reported.
  copy_name     text collate "C",
  -- For any use of the consumer: how often each producer sends copies, as JSON. A new process starts from it.
  usual_ids     text,
  -- The route that last read it. Null: a call without a route, which releases up to 0.12.0 had.
  route         text collate "C",
  constraint source_pkey primary key (consumer, source)
);

-- A random name for each timeline. If two standbys of a primary take over, one after the other, both may give theirs the same
-- number.
create table inbox.timeline (
  server  text collate "C" not null,
  name    uuid not null,
  constraint timeline_pkey primary key (server)
);

-- One row for each log (a partition of a Kafka topic) that a consumer reads. No transaction of a handler locks it.
create table inbox.log (
  consumer        text collate "C" not null,
  log             text collate "C" not null,
  -- For logs that are read in strict order. A new owner raises it at once, so that the old owner starts nothing new.
  epoch           bigint not null,
  -- Every record up to this one was settled when this was last noted. Reading goes on here if the broker loses the offsets of the
  -- group.
  settled_offset  bigint,
  -- SHA-256 of that record. Another log with the same name has another record there.
  settled_digest  text collate "C",
  -- The history of the server that noted it. With another history, the server may lack everything that was settled after this
  -- record.
  history         text collate "C",
  -- See the function stamp. With another one, the log is read again from this note.
  stamp           text collate "C",
  -- From settled_offset to the first offset that is not settled. Ignored if it begins elsewhere: release 0.1.0 does not write it.
  settled_range   int8range,
  constraint log_pkey primary key (consumer, log)
);

-- Transactions lock this row for as long as they run. A new owner has to wait for them here, which is why log has a row of its
-- own.
create table inbox.log_owner (
  consumer     text collate "C" not null,
  log          text collate "C" not null,
  epoch        bigint not null,
  cluster      text collate "C",
  -- Which log of this name it is (the id of a topic), and what people confirmed about it since.
  incarnation  text collate "C" not null,
  -- The offset: every record up to it is applied or stored.
  applied      bigint,
  -- The log ended before the offset. Nothing is applied until someone confirms that this is right.
  ends_at      bigint,
  constraint log_owner_pkey primary key (consumer, log)
) with (fillfactor = 50);

-- How far a file was read. It only saves reading the file again.
create table inbox.bookmark (
  consumer    text collate "C" not null,
  source      text collate "C" not null,
  position    text collate "C" not null,
  updated_at  timestamptz not null default clock_timestamp(),
  constraint bookmark_pkey primary key (consumer, source)
);

-- Messages that are stored but not applied, and effects that are requested but not sent. A row is written once and deleted when it
-- is settled. It is updated only after a failure. While nothing fails it has two index entries.
create table inbox.waiting (
  position           bigint not null,
  stored_at          timestamptz not null default now(),
  due_at             timestamptz,
  expires_at         timestamptz,
  last_failed_at     timestamptz,
  -- The identity, as in message or effect. Null for a rejected message whose identity could not be read.
  digest             uuid,
  -- Who it waits for: the name of a consumer, or ">" and the name of a destination. The name of a consumer cannot begin with ">".
  queue              text collate "C" not null,
  -- Failed attempts that count towards the limit. A decision about a quarantined message sets it to 0.
  attempts           integer not null default 0,
  -- How often in a row it was postponed for a reason outside the message. Only the delay grows with it.
  deferrals          integer not null default 0,
  slot               smallint not null,
  -- Later messages with the same key wait until this one is settled. False for everything that never failed, so the index
  -- waiting_line is empty while nothing fails.
  holds_key          boolean not null default false,
  -- ready: can be handled now. scheduled: can be handled from due_at on. behind: waits for an earlier message with the same key.
  -- quarantined: cannot be processed, and waits until someone retries, repairs or discards it. discarded: will not be processed;
  -- the body is kept until retention deletes it.
  state              text collate "C" not null default 'ready',
  tenant             text collate "C",
  producer           text collate "C",
  message_id         text collate "C",
  message_key        text collate "C",
  message_type       text collate "C",
  message_time       text collate "C",
  -- The key that encrypts payload and headers. Null: they are not encrypted.
  payload_key_id     text collate "C",
  fingerprint_mode   text collate "C",
  -- Of messages, and of an effect whose id was used before with another payload. For other effects see the table effect.
  fingerprint        bytea,
  headers            text not null,
  payload            bytea,
  last_code          text collate "C",
  last_error         text,
  -- Where the message came from, which decides the handler that takes it. Empty: it was stored without a source, or is an effect.
  source             text collate "C" not null default '',
  -- For the last 1,000 messages whose handlers replaced this effect: a digest that all versions of the consumer share, and that of
  -- the version which did it.
  replaced_for       uuid[],
  -- While this equals due_at, the effect waits in line for the rate limit of its tenant. A relay makes it due when its turn comes.
  held_until         timestamptz,
  -- For such an effect: the rate limit does not allow it before this time.
  turn_from          timestamptz,
  -- Set for the copy of a webhook whose sender was told to repeat it: how many of the attempts were deliveries. A repeat takes the
  -- place of the copy.
  failed_deliveries  integer,
  -- The state of a stored webhook that later ones may overtake: overtaken, isolated or unordered. Read it with webhook_state.
  overtaken_as       text collate "C",
  -- Equals due_at while a relay has put the effect off without an attempt, as for a recipient that is paused. For a message from
  -- the consumer's own outbox: while it waits for an earlier message with its key.
  put_off_until      timestamptz,
  -- The HTTP status that the sender of this webhook gets until it is applied, because a 2xx would mislead it.
  refused_with       smallint,
  -- When a message began to fail. It is null after the first failure, because last_failed_at has that time.
  first_failed_at    timestamptz,
  -- True for a timer, as an effect or as a message, that has its key only from the message that has set it. It never holds that key.
  inherits_key       boolean,
  constraint waiting_pkey primary key (position),
  constraint waiting_state check (state in ('ready', 'scheduled', 'behind', 'quarantined', 'discarded')),
  constraint waiting_due check ((state = 'scheduled') = (due_at is not null))
);
create index waiting_ready on inbox.waiting (queue, slot, position) where state = 'ready';
create index waiting_scheduled on inbox.waiting (queue, slot, due_at) where state = 'scheduled';
create index waiting_later on inbox.waiting (queue, due_at) where due_at is not null and starts_with(queue, '>');
create index waiting_line on inbox.waiting (queue, message_key, tenant, position) where holds_key;
create index waiting_behind on inbox.waiting (queue, position) where state = 'behind';
create index waiting_source on inbox.waiting (queue, source, slot, due_at, position)
 where state in ('ready', 'scheduled') and not starts_with(queue, '>');
create index waiting_spared on inbox.waiting (queue, source, due_at) where state = 'scheduled' and last_code = 'consumer-failing';
create index waiting_failing on inbox.waiting (queue, stored_at) where state = 'scheduled' and last_code <> 'handler-deferred';
create index waiting_held on inbox.waiting (queue, tenant, position) where due_at = held_until;
create index waiting_tenant on inbox.waiting (queue, slot, tenant, coalesce(due_at, '-infinity'), position)
  where state in ('ready', 'scheduled') and starts_with(queue, '>');
create index waiting_key on inbox.waiting (queue, message_key, tenant, (position + 0))
 where state in ('ready', 'scheduled') and message_key is not null and not starts_with(queue, '>');
create index waiting_aside on inbox.waiting (queue, message_key, tenant, (position + 0))
 where (state = 'quarantined' or due_at = put_off_until) and not starts_with(queue, '>');
-- With "like", no other statement can take this index for its own.
create index waiting_quarantined on inbox.waiting (queue, source) where state like 'quarantined%';

-- The 64 slots of each consumer, and of each producer at a destination. All messages with the same key are in one slot, and one
-- worker at a time leases a slot.
create table inbox.slot (
  queue             text collate "C" not null,
  slot              smallint not null,
  -- Raised with each lease. A worker with an older token cannot write anything.
  lease_token       bigint not null default 0,
  -- Null: free. In the past: the worker died, or was paused for longer than its lease.
  leased_until      timestamptz,
  worker_id         uuid,
  taken_at          timestamptz,
  taken_to          bigint,
  -- A worker died, or lost its lease, with messages up to this position in hand. One of them may be the reason, so they run alone.
  suspect_to        bigint,
  -- Searches for ready messages start at this position, so that they do not read index entries of settled rows, which remain while
  -- an old snapshot is open.
  ready_from        bigint not null default 0,
  -- The same for scheduled messages and parked keys.
  due_from          timestamptz not null default '-infinity',
  -- With next_due: the next marks, noted at next_at. They replace ready_from and due_from once every transaction below next_xmax
  -- has ended, so nothing can be committed behind a mark. After two seconds, only those of is_adding_rows count.
  next_ready        bigint not null default 0,
  next_due          timestamptz not null default '-infinity',
  next_at           timestamptz,
  next_xmax         xid8,
  -- When the slot was last searched from its beginning. This happens once a minute and finds what was committed behind a mark.
  whole_at          timestamptz,
  -- The rows that were handed out with the last lease, less those that were done at its last top-up. Null: there was no lease
  -- since this column exists, or for messages since 0.12.0.
  in_hand           bigint[],
  -- Rows that were in hand when a lease ran out. One of them may have killed its process. A relay may have sent them, or may still
  -- do so.
  lost              bigint[],
  -- The token of the lease, and the number that its worker gave the take. A take that arrives after a later one adds nothing.
  last_top_up       bigint[],
  -- Since when the first row of in_hand has been in hand. Null: the lease has had no top-up, so that is taken_at.
  first_taken_at    timestamptz,
  -- Each ready row before this position belongs to one of passed_lines, and does not come before the passed_at of that line. See
  -- pass_over.
  passed_to         bigint,
  passed_lines      bigint[],
  passed_at         bigint[],
  -- passed_to may move up to this position once every transaction below next_passed_xmax has ended.
  next_passed       bigint,
  next_passed_xmax  xid8,
  -- Sources whose messages have waited for this lease. If the worker does not take them all, its top-ups end with the rows
  -- wanted_after. After the lease, the slot is theirs until wanted_until.
  wanted_for        text[],
  wanted_after      bigint[],
  wanted_until      timestamptz,
  constraint slot_pkey primary key (queue, slot)
) with (fillfactor = 50);

-- Where the effects of each producer wait for a destination: in the 64 slots from first_slot on. Only relays write it.
create table inbox.producer_slots (
  queue       text collate "C" not null,
  producer    text collate "C" not null,
  first_slot  smallint not null,
  constraint producer_slots_pkey primary key (queue, producer)
);

-- A row says that effects of the queue may be in the slots of another producer. Until sort_effects deletes it, takes serve only the first 64 slots.
create table inbox.unsorted_queue (
  queue  text collate "C" not null,
  id     uuid not null,
  constraint unsorted_queue_pkey primary key (queue, id)
);

-- Keys with a failed message that is not settled. Claims store later messages of the tenant with this key behind it. The row is
-- deleted when nothing with the key holds it any more.
create table inbox.parked_key (
  queue        text collate "C" not null,
  -- See the function parked_tenant.
  tenant       text collate "C" not null,
  message_key  text collate "C" not null,
  slot         smallint not null,
  -- When the worker that leases the slot looks at the key again. Only that worker sets it to infinity: the first message is
  -- quarantined, and the next decision sets it back.
  due_at       timestamptz not null,
  constraint parked_key_pkey primary key (queue, tenant, message_key)
);
create index parked_key_due on inbox.parked_key (queue, slot, due_at) where due_at < 'infinity';

-- One row for each failed attempt to handle a message that counts towards the limit, and one for each attempt to send an effect.
-- An applied message has no row here: it is in message.
create table inbox.attempt (
  at               timestamptz not null default clock_timestamp(),
  position         bigint,
  digest           uuid,
  queue            text collate "C" not null,
  status           integer,
  took_ms          integer,
  -- failed: not applied, or not accepted. sent: the destination confirmed it. ambiguous: the outcome is unknown, so it is sent
  -- again under the same id. rejected: it can never be sent; for a message, someone decided that it is not applied, and the entry
  -- in quarantine was purged. expired: it was too late to send it.
  outcome          text collate "C" not null,
  tenant           text collate "C",
  producer         text collate "C",
  message_id       text collate "C",
  handler_version  text collate "C",
  code             text collate "C",
  error            text,
  -- The destination's answer, as text, up to 4 KiB.
  result           text,
  -- The digest of a message whose sender was told to deliver it again. If the attempt does not count towards the limit, digest is
  -- null.
  awaited          uuid,
  -- Set if the awaited message waits in the lane of a process instead. Its next attempt has ended by this time.
  held_until       timestamptz,
  -- As in waiting. Null: an effect, or a release before 0.6.0.
  source           text collate "C",
  -- It was made before the upgrade to 0.14.0, when an effect that may have arrived was repeated for 23 hours. See repeatable_for.
  predates_window  boolean not null default false,
  -- What a relay says about its destination: its retry.idempotencyWindowMs, and the forms in which it sends the idempotency key.
  -- Null: a message, a relay that has died, or a release before 0.14.0.
  window_ms        bigint,
  key_forms        text collate "C",
  constraint attempt_outcome check (outcome in ('failed', 'sent', 'ambiguous', 'rejected', 'expired'))
);
create index attempt_digest on inbox.attempt (digest);
alter table inbox.attempt replica identity full;
create index attempt_awaited on inbox.attempt (queue, at) where awaited is not null;

-- One row for each running process and queue, and one for each source that it reads. A lease that ran out without closed_at means
-- that the process died.
create table inbox.worker (
  id              uuid not null,
  -- As in waiting. ">" alone stands for the relay itself. It has one row for each of its destinations besides.
  queue           text collate "C" not null,
  -- Empty: the process itself.
  source          text collate "C" not null default '',
  started_at      timestamptz not null default clock_timestamp(),
  lease_until     timestamptz not null,
  closed_at       timestamptz,
  -- Everything that its source had at this time is settled. Null: it has not caught up yet.
  caught_up_at    timestamptz,
  -- Messages that may have killed a process before. Committed before they run: if this process dies too, one of them is the
  -- reason.
  suspects        uuid[] not null default '{}',
  -- How many messages were marked together. Only a message that was marked alone counts as the reason.
  suspected       integer not null default 0,
  -- It runs messages that another process had in hand when it died, beside all others. If it dies too, they run in small groups.
  careful         boolean not null default false,
  -- What a relay reports about a destination, for people: rates, pauses and the last error.
  report          jsonb,
  -- The version of the package that the process runs. Null: before 0.3.0.
  release         text,
  -- Whether health() of the process says failing. Null: a relay, or a release before 0.4.0.
  failing         boolean,
  -- How many recent failures the process has taken into account for that.
  failures        integer,
  -- The routes that make it failing. Null: a call without a route, which releases up to 0.12.0 had.
  failing_routes  text[],
  -- Redelivered messages that the process is running, beside others. Committed before they run. Null: none yet, or a release
  -- before 0.12.0.
  running         uuid[],
  -- Its host, its process id and its start, so that the next process there knows of its death at once. Null: a release before 0.13.0.
  process         text,
  constraint worker_pkey primary key (id, queue, source)
);
create index worker_open on inbox.worker (queue, lease_until) where closed_at is null;

-- The sources whose messages may wait for a consumer.
create table inbox.route (
  consumer  text collate "C" not null,
  source    text collate "C" not null,
  -- True: the source has a handler of its own, running or not. False: it is retired, was a file that has been read, or is only
  -- stored.
  bound     boolean not null,
  -- A worker has named the source, so a worker for all sources leaves it alone, also while the first one is not running.
  reserved  boolean not null default false,
  constraint route_pkey primary key (consumer, source)
);

-- The routes of declared consumers, as their processes last reported them. It is only for people. Deleting a row loses no message.
create table inbox.declared_route (
  consumer            text collate "C" not null,
  -- As in waiting: the name of the route, or one of its former names.
  source              text collate "C" not null,
  route               text collate "C" not null,
  -- Only its length counts: see history_lacked_to. Releases up to 0.13.0 also write the ends of some digests here.
  applied             text collate "C" not null default '',
  -- How long its history is kept. It stays if the option is removed, so that the rows still expire.
  history_ms          bigint,
  -- The time of the newest row that the cleanup has deleted from its history.
  history_deleted_to  timestamptz,
  -- When the first process began that could have kept a history for it.
  history_since       timestamptz,
  -- When the report came that followed the last one without a history. A report with a history pads applied to 1,201 characters.
  history_lacked_to   timestamptz,
  -- When a process of release 0.7.0 or later last reported it.
  reported_at         timestamptz,
  -- Whether its receiver stores no webhook during a pause. Null: it has no receiver, or only releases before 0.8.0 have run it.
  turns_away          boolean,
  -- Set if the row is about a destination, named as in inbox_history: whether effects enter its history now.
  keeps_effects       boolean,
  -- For a destination: the producer of the effects of its consumer.
  producer            text collate "C",
  -- For a destination: the pattern of the headers that stay out of its history, and the pattern that the cleanup has applied to older rows.
  secret_headers      text collate "C",
  scrubbed_headers    text collate "C",
  -- Whether the process that last reported the route has payloadKeys.
  encrypts            boolean,
  constraint declared_route_pkey primary key (consumer, source)
) with (fillfactor = 50);

-- What decides a duplicate on each route. A process compares its routes with this before it takes a message.
create table inbox.route_identity (
  consumer    text collate "C" not null,
  -- A name of the route, as in waiting, or "/" and the hash of its webhook's path.
  name        text collate "C" not null,
  -- As JSON: the protection, and where the id, the producer and the tenant come from.
  identity    text collate "C" not null,
  -- The identity that this one has replaced, to which a rollback may return. Null: there was none, or it had no ids.
  former      text collate "C",
  changed_at  timestamptz not null,
  constraint route_identity_pkey primary key (consumer, name)
);

-- One row for each route with a schedule. The transaction that stores ticks in waiting also moves next_at past them, so a tick is
-- stored once, whatever happens to its id.
create table inbox.schedule (
  -- The first names of the consumer and of the route. They outlast a rename.
  consumer     text collate "C" not null,
  name         text collate "C" not null,
  -- What a process has last declared: the name of the route, and its option.
  route        text collate "C" not null,
  cron         text collate "C" not null,
  time_zone    text collate "C" not null,
  missed       text collate "C" not null,
  -- That process, as in worker. While it runs, only a process that starts replaces its declaration. Null: a call of runDue.
  worker_id    uuid,
  -- As in waiting: the consumer that has stored the last tick.
  queue        text collate "C" not null,
  -- The time of the last tick that was stored. Null: there has been none.
  last_at      timestamptz,
  -- The time of the first tick that is not stored. Null: the schedule was ended, and a new declaration begins with its next tick.
  next_at      timestamptz,
  -- Set while earlier expressions still owe ticks. As JSON: each expression with its first and last tick, and then the current one.
  periods      text collate "C",
  -- The last date that has got its tick from an expression with one time of day. Another such expression gives it no second tick.
  served_date  text collate "C",
  -- The last tick that was stored, as in message.
  last_digest  uuid,
  constraint schedule_pkey primary key (consumer, name)
) with (fillfactor = 50);
-- What processes have learned from failures of a handler or a destination, for the next process. Only a failure creates a row.
-- Deleting a row loses no message and no effect.
create table inbox.breaker (
  -- As in waiting. Each producer after the first at a destination has its own rows, with chr(1) and its first_slot added.
  queue         text collate "C" not null,
  -- For a consumer: the source. For a destination: empty for its outages, "asked" for the pause that it asked for, or a hash of
  -- one of its recipients.
  name          text collate "C" not null,
  -- Counts the writes. A process replaces only the version that it has read.
  version       integer not null,
  saved_at      timestamptz not null,
  -- When the next probe may go. Null: at once, whatever the state says.
  paused_until  timestamptz,
  -- Its times are in milliseconds after saved_at.
  state         jsonb not null,
  constraint breaker_pkey primary key (queue, name)
) with (fillfactor = 50);

-- One narrow row for each effect that was ever requested, so that an id always means the same effect. Not sent yet: it is in
-- waiting, or in a bundle. Sent: see attempt.
create table inbox.effect (
  -- The first 16 bytes of SHA-256 over queue, tenant, producer and id, each preceded by its length. See digest_of.
  digest        uuid not null,
  position      bigint not null,
  requested_at  timestamptz not null default now(),
  -- The first 16 bytes of SHA-256 of the payload. Empty without a payload. More may follow: see same_payload.
  fingerprint   bytea not null,
  -- True: a declared consumer has requested it, so its tenant is meant, also if it has none. Null: unknown. An effect without a
  -- tenant may then stand for that of a tenant.
  is_declared   boolean default nullif(current_setting('transactional_inbox.declared_effects', true), '')::boolean,
  constraint effect_pkey primary key (digest)
);
create index effect_requested on inbox.effect using brin (requested_at);

-- One row for each timer that a program has set, cancelled or replaced. Each run of a timer is an effect of its own.
create table inbox.timer (
  -- As in effect, for the id that the program uses.
  digest      uuid not null,
  used_at     timestamptz not null default now(),
  -- The effect of its latest run, whose id ends with suffix. Null: setTimer has never set it.
  run_digest  uuid,
  suffix      text collate "C" not null default '',
  -- A digest of the time and the body that this run was set to. Or cancelled: its message must not run.
  request     text collate "C",
  -- For the last 1,000 calls in handlers, newest first: a digest of the message, and the call's transaction and answer.
  causes      uuid[] not null default '{}',
  calls       text[] not null default '{}',
  constraint timer_pkey primary key (digest)
);

-- One row for each transaction that has given an effect another body. An erasure finds the effect by this time, as by requested_at.
create table inbox.replacement (
  digest       uuid not null,
  replaced_at  timestamptz not null default now(),
  constraint replacement_pkey primary key (digest, replaced_at)
);
create index replacement_time on inbox.replacement (replaced_at);

-- The effects of one transaction for one destination, stored as a single row. The relay unpacks it into effect and waiting. This
-- is what makes an effect cheap for the handler that requests it.
create table inbox.effect_bundle (
  position      bigint not null,
  requested_at  timestamptz not null default now(),
  queue         text collate "C" not null,
  size          integer not null,
  tenants       text not null,
  producers     text not null,
  -- Like the columns after it: an array in its text form. Payloads are in base64.
  ids           text not null,
  keys          text not null,
  types         text not null,
  times         text not null,
  headers       text not null,
  payloads      text not null,
  constraint effect_bundle_pkey primary key (queue, position),
  constraint effect_bundle_size check (size between 1 and 1024)
);
alter table inbox.effect_bundle
  alter column ids set storage external, alter column keys set storage external,
  alter column headers set storage external, alter column payloads set storage external;

-- The route that gets the fate of a producer's effects at a destination. The newest row counts. Rows are only added, so that an
-- application's transaction can add one without making others wait.
create table inbox.result_route (
  queue        text collate "C" not null,
  producer     text collate "C" not null,
  declared_at  timestamptz not null default clock_timestamp(),
  consumer     text collate "C" not null,
  -- As in waiting. Null: the destination no longer has a resultRoute.
  source       text collate "C",
  constraint result_route_pkey primary key (queue, producer, declared_at)
);

-- One row for each effect with an id of the user's, if its destination sends ids as idempotency keys. Written before the first
-- attempt, never changed, and deleted with the effect.
create table inbox.effect_key (
  digest     uuid not null,
  -- The digest that the effect would have if its producer's name had no version or correction. Effects of one family are copies.
  family     uuid not null,
  -- The digest of the destination and the id. Null: an earlier effect has reserved it.
  reserves   uuid,
  -- Another family has reserved the id, so the key is family. False: the key is the id.
  shares_id  boolean not null,
  constraint effect_key_pkey primary key (digest),
  constraint effect_key_reserves unique (reserves)
);

-- Cancellations and replacements that leave work for the next relay that takes the slot. That relay deletes the row. The lasting
-- record of a cancellation is an attempt with the code "cancelled".
create table inbox.cancellation (
  id            uuid not null,
  position      bigint not null,
  queue         text collate "C" not null,
  slot          smallint not null,
  -- True: the effect was in hand, and is withdrawn unless it has been sent. False: only its key has to go on.
  pending       boolean not null,
  tenant        text collate "C" not null,
  message_key   text collate "C",
  cancelled_by  text,
  -- Of an effect that was cancelled in hand. It finds the effect in the history if that expires there.
  digest        uuid,
  constraint cancellation_pkey primary key (queue, slot, id)
);

-- The effects that were allowed lately, for destinations with a rate limit. With many schemas, only the table of the home schema
-- is used.
create table inbox.rate (
  queue    text collate "C" not null,
  -- Empty: the whole destination. Otherwise the name of a schema, a slash, and the tenant.
  tenant   text collate "C" not null,
  -- In milliseconds since 1970, the newest first. Effects within a hundredth of the period share an entry, with the time of the
  -- last one.
  times    float8[] not null default '{}',
  counts   integer[] not null default '{}',
  -- The second of the last change, since 1970, so that the newest version of a row is found first. -1: the row that is locked for
  -- the whole destination, and never changed.
  written  bigint not null default 0,
  constraint rate_pkey primary key (queue, tenant, written)
) with (fillfactor = 50);

-- One row for each time a message or an effect was quarantined: the reason and the decision. The body is in waiting, at the same
-- position.
create table inbox.quarantine (
  id                    bigint generated always as identity,
  position              bigint not null,
  digest                uuid,
  -- open: waits for a decision. retried: went back to waiting unchanged. repaired: went back with another body. discarded: will
  -- not be processed. settled: someone has recorded that the effect has arrived.
  status                text collate "C" not null default 'open',
  first_failed_at       timestamptz not null,
  last_failed_at        timestamptz not null default clock_timestamp(),
  attempts              integer not null,
  -- How often this body arrived.
  deliveries            integer not null default 1,
  payload_bytes         integer not null,
  queue                 text collate "C" not null,
  tenant                text collate "C",
  producer              text collate "C",
  message_id            text collate "C",
  message_key           text collate "C",
  message_type          text collate "C",
  -- What arrived in place of a usable identity, as JSON text.
  raw_identity          text,
  fingerprint           bytea not null,
  fingerprint_mode      text collate "C" not null,
  code                  text collate "C" not null,
  error                 text not null,
  -- The error with these parts masked.
  error_shape           text not null,
  -- The same for errors that differ only in numbers, ids and quoted texts.
  error_group           text collate "C" not null,
  handler_version       text collate "C" not null default '',
  -- The earlier row of the same message, which was retried or repaired and failed again.
  previous_id           bigint,
  -- On an open row: this decision covers it, and a command or a worker will carry it out.
  decision_id           bigint,
  decided_at            timestamptz,
  -- The identity that a repair gave the message: the same as before, or another one.
  repaired_digest       uuid,
  -- Of the body that a repair put in place. Claims know both bodies, so that neither is reported as a conflict.
  repaired_fingerprint  bytea,
  repaired_mode         text collate "C",
  original_headers      text,
  -- The body before the repair.
  original_payload      bytea,
  original_key_id       text collate "C",
  repaired_headers      text,
  -- What a repair put in place. Releases 0.1.0 to 0.3.0 kept that only in waiting.
  repaired_payload      bytea,
  repaired_key_id       text collate "C",
  -- For a delivery without any readable message: the hash of its body as it arrived. The entry may only have what a decoder made
  -- of it.
  delivery_fingerprint  bytea,
  -- The decision to retry a malformed delivery. The row stays open until a worker that has the format of its source has read it
  -- again.
  reread_by             bigint,
  -- The digests of the messages that the format found then.
  reread_as             uuid[],
  -- Set if a worker has moved the copy of a webhook here. See waiting.failed_deliveries. While the entry is open, a repeat takes
  -- the copy back.
  failed_deliveries     integer,
  constraint quarantine_pkey primary key (id),
  constraint quarantine_identity check ((digest is null) = (message_id is null)),
  constraint quarantine_decided check ((status = 'open') = (decided_at is null))
);
alter table inbox.quarantine add constraint quarantine_status check (status in ('open', 'retried', 'repaired', 'discarded', 'settled')) not valid;
create unique index quarantine_open on inbox.quarantine (position) where status = 'open';
create unique index quarantine_body on inbox.quarantine (digest, fingerprint) where status = 'open' and digest is not null;
create index quarantine_list on inbox.quarantine (queue, id) where status = 'open';
create index quarantine_group on inbox.quarantine (queue, code, error_group, id) where status = 'open';
create index quarantine_chosen on inbox.quarantine (decision_id, id) where status = 'open' and decision_id is not null;
create index quarantine_digest on inbox.quarantine (digest, id) where digest is not null;
create index quarantine_repaired on inbox.quarantine (repaired_digest, id) where repaired_digest is not null;
create index quarantine_original on inbox.quarantine (position, id) where original_headers is not null;
create index quarantine_decided_at on inbox.quarantine (decided_at) where status <> 'open';
create index quarantine_reread on inbox.quarantine (queue, id) where status = 'open' and reread_by is not null;
create index quarantine_next on inbox.quarantine (previous_id) where previous_id is not null;
create index quarantine_unnamed on inbox.quarantine (id) where num_nulls(digest) = 1 or reread_as is not null;

-- What someone decided, and why: about quarantined messages and effects, about retention, or about a consumer that is retired.
create table inbox.decision (
  id                    bigint generated always as identity,
  -- retry, apply (for late messages), repair, discard and purge: about quarantine. window, erase and retire-source: about
  -- retention. retire: another consumer took over from this one. The workers of a retired consumer stop, and no new ones start.
  kind                  text collate "C" not null,
  queue                 text collate "C",
  decided_at            timestamptz not null default clock_timestamp(),
  decided_by            text not null,
  reason                text not null,
  -- What the decision is about: a filter, an id, a window, a source, or the successor of a consumer.
  subject               jsonb not null,
  -- How many rows of quarantine it covers.
  matched               integer not null default 0,
  done                  integer not null default 0,
  -- Rows that someone else had decided about in the meantime, or that could not be retried. They stayed as they were.
  skipped               integer not null default 0,
  -- Null: it is still being carried out. See carry_out.
  finished_at           timestamptz,
  -- For a purge: whether it wrote decided_entry. False: a release before 0.4.0 ran it, and deleted decisions with the entries.
  keeps_decisions       boolean not null default false,
  -- For an erasure. False: a release before 0.10.0 ran it, and did not erase from the histories of destinations.
  knows_effect_history  boolean not null default false,
  constraint decision_pkey primary key (id),
  constraint decision_kind
    check (kind in ('retry', 'apply', 'repair', 'discard', 'purge', 'window', 'erase', 'retire', 'retire-source', 'pause', 'resume', 'cancel',
    'pause-route', 'resume-route', 'pause-destination', 'resume-destination', 'resend', 'give-up', 'settle', 'end-schedule'))
);
create index decision_unfinished on inbox.decision (id) where finished_at is null;
create unique index decision_retired on inbox.decision (queue) where kind = 'retire';
create index decision_pause on inbox.decision (queue, id) where kind in ('pause', 'resume');
create index decision_part_pause on inbox.decision (queue, (coalesce(subject ->> 'route', '')), id)
 where kind in ('pause-route', 'resume-route', 'pause-destination', 'resume-destination');

-- The console's forms that were sent. A form that is sent again changes nothing, and shows this result.
create table inbox.confirmation (
  form    uuid not null,
  -- As JSON. Null: it is still being carried out, or its process has ended on the way.
  result  text,
  constraint confirmation_pkey primary key (form)
);

-- What stays of a decided entry of quarantine when it is purged: digests and fingerprints, and no payload, error, key or message
-- id. Never deleted. Read it through any_entry.
create table inbox.decided_entry (
  -- Of the entry. Negative: a release before 0.4.0 had purged it, and the ledger still knew the message.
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
create index decided_entry_digest on inbox.decided_entry (digest);
create index decided_entry_repaired on inbox.decided_entry (repaired_digest) where repaired_digest is not null;

-- The messages that routes with the option history have applied or ignored. Each row commits together with what its handler did.
create table inbox.inbox_history (
  -- As in message.
  digest            uuid not null,
  -- When its handler had run. The key was still locked then, so this gives the order of the messages of a key.
  handled_at        timestamptz not null,
  outcome           text collate "C" not null,
  -- As waiting.queue. For an effect, that names its destination, and source names the consumer that keeps the history.
  consumer          text collate "C" not null,
  -- The name under which the route stores its messages, as in declared_route.
  source            text collate "C" not null,
  tenant            text collate "C" not null,
  producer          text collate "C" not null,
  message_id        text collate "C" not null,
  message_key       text collate "C",
  message_type      text collate "C",
  message_time      text collate "C",
  handler_version   text collate "C" not null,
  fingerprint_mode  text collate "C" not null,
  fingerprint       bytea not null,
  payload_key_id    text collate "C",
  -- As in waiting. Null: the message was erased. Its row stays, so that a repeat does not bring it back.
  headers           text,
  payload           bytea,
  -- The end of the lifetime of an effect.
  expires_at        timestamptz,
  -- Who has cancelled or discarded an effect. Releases before 0.10.0 do not say who cancels.
  ended_by          text,
  may_have_arrived  boolean,
  -- As in effect_key, which may be cleaned up before the history is.
  shares_id         boolean,
  constraint inbox_history_pkey primary key (digest, source, fingerprint)
) with (autovacuum_vacuum_scale_factor = 0.02);
create index inbox_history_time on inbox.inbox_history (consumer, source, handled_at);
create index inbox_history_key on inbox.inbox_history (message_key, handled_at) where message_key is not null;
create index inbox_history_type on inbox.inbox_history (message_type, handled_at) where message_type is not null;
create index inbox_history_tenant on inbox.inbox_history (tenant, handled_at) where tenant <> '';
create index inbox_history_ignored on inbox.inbox_history (consumer, source, handled_at) where outcome like 'ignored%';
create index inbox_history_erased on inbox.inbox_history (consumer, source, handled_at) where num_nulls(headers) = 1;
alter table inbox.inbox_history add constraint inbox_history_outcome
  check (outcome in ('applied', 'ignored', 'sent', 'cancelled', 'discarded', 'expired')) not valid;

-- One row for each run of a replay, for people. What was replayed is in the ledger, under the name in consumer.
create table inbox.replay (
  id               bigint generated always as identity,
  policy           text collate "C" not null,
  -- The name under which messages were processed. Never that of the original consumer.
  consumer         text collate "C" not null,
  -- The original consumer.
  of_consumer      text collate "C",
  source           text collate "C" not null,
  effects          text collate "C" not null,
  handler_version  text collate "C" not null,
  -- Messages a second at most. Null: as fast as possible.
  rate             integer,
  -- The earlier run that did not reach its end and was continued.
  resumes          bigint,
  decided_by       text not null,
  reason           text not null,
  started_at       timestamptz not null default clock_timestamp(),
  -- The last sign of life. The counts are from then.
  seen_at          timestamptz not null default clock_timestamp(),
  ended_at         timestamptz,
  -- done: the source ended. stopped: someone stopped it. failed: see error. Null: it is running, or its process died.
  ended            text collate "C",
  error            text,
  counts           jsonb not null default '{}',
  -- The command that finishes this run. Null: code or a release before 0.8.0 has started it.
  command          text,
  constraint replay_pkey primary key (id),
  constraint replay_policy check (policy in ('rebuild', 'projection', 'compensate')),
  constraint replay_effects check (effects in ('refuse', 'drop', 'send')),
  constraint replay_ended check (ended in ('done', 'stopped', 'failed')),
  constraint replay_ended_at check ((ended is null) = (ended_at is null))
);
create index replay_consumer on inbox.replay (consumer, id);

-- The messages that the ledger had under the name of a replay, when a run began or ended. Never deleted, so no later run takes
-- them again.
create table inbox.replayed (
  digest            uuid not null,
  fingerprint       bytea not null,
  fingerprint_mode  text collate "C" not null,
  constraint replayed_pkey primary key (digest)
);

-- For each name of a replay: how complete the table replayed is.
create table inbox.replay_memory (
  consumer      text collate "C" not null,
  -- When the ledger was last copied to replayed.
  copied_at     timestamptz not null,
  -- Whether a process was using the name then.
  was_running   boolean not null,
  -- Messages that were applied before this time may be neither in the ledger nor in replayed. Null: there are none.
  forgotten_to  timestamptz,
  constraint replay_memory_pkey primary key (consumer)
);

-- Consumers that were renamed, by the option formerConsumer. The decisions and effects of former count for consumer.
create table inbox.former_name (
  consumer  text collate "C" not null,
  former    text collate "C" not null,
  constraint former_name_pkey primary key (consumer, former)
);

-- Consumers that work in many schemas, with their option schemas. Only the default schema has rows. They tell a replay or a
-- command that its schema belongs to a tenant.
create table inbox.schema_pattern (
  consumer  text collate "C" not null,
  pattern   text collate "C" not null,
  constraint schema_pattern_pkey primary key (consumer, pattern)
);

-- How long ids are kept, and what is deleted already. An empty producer stands for all producers that have no row. An empty
-- consumer stands for all consumers, and ">" for effects.
create table inbox.retention (
  consumer    text collate "C" not null,
  producer    text collate "C" not null,
  -- Null: nothing is deleted any more.
  window_ms   bigint,
  -- When a process last asked for this window. A shorter one applies a week after that. Infinity: a person set it, so processes
  -- only make it longer.
  wanted_at   timestamptz not null default 'infinity',
  -- Messages that were applied before this time may be deleted. It only moves forward, and it moves before anything is deleted.
  deleted_to  timestamptz not null default '-infinity',
  -- A message that was sent before this time and is not in the ledger is late: no one can tell whether it was applied. Later than
  -- deleted_to by as much as the clock of a producer may be ahead.
  horizon     timestamptz not null default '-infinity',
  constraint retention_pkey primary key (consumer, producer),
  constraint retention_window check (window_ms > 0),
  constraint retention_horizon check (horizon >= deleted_to)
);

-- One row, written with each change of a horizon. A transaction whose snapshot is older than the change cannot lock it, and is
-- retried.
create table inbox.retention_guard (
  only_row   boolean not null default true,
  -- What horizon_mark should be: in milliseconds since 1970, not before any horizon, and different after each change.
  mark       bigint not null default 0,
  -- When message_closed was closed. Everything in it was applied before. Null: there was no rotation yet.
  closed_at  timestamptz,
  constraint retention_guard_pkey primary key (only_row),
  constraint retention_guard_only_row check (only_row)
);
insert into inbox.retention_guard default values;

-- Which worker deletes old messages and old effects, or looks for problems to tell someone, until when, and what the last run did.
create table inbox.housekeeping (
  task          text collate "C" not null,
  -- Raised with each lease. A worker with an older token deletes nothing.
  lease_token   bigint not null default 0,
  worker_id     uuid,
  leased_until  timestamptz not null default '-infinity',
  -- The file of the table message that ledger_stretch describes. The table gets another file when it is rewritten.
  ledger_file   oid,
  started_at    timestamptz,
  finished_at   timestamptz,
  -- By the last run, or by the one in progress.
  deleted       bigint not null default 0,
  last_error    text,
  -- For alerts: the problems that were found, since when, and whether someone was told.
  problems      jsonb not null default '{}',
  constraint housekeeping_pkey primary key (task),
  constraint housekeeping_task check (task in ('messages', 'effects', 'alerts'))
);
insert into inbox.housekeeping (task) values ('messages'), ('effects'), ('alerts');

-- The oldest message of each consumer in each 16 pages of the table message. It replaces an index that every claim would have to
-- write. An empty consumer: when the pages were last looked at.
create table inbox.ledger_stretch (
  first_page  bigint not null,
  consumer    text collate "C" not null,
  oldest      timestamptz not null,
  constraint ledger_stretch_pkey primary key (first_page, consumer)
);

-- As ledger_stretch, for other tables: the cleanup skips 16 pages of a file until their oldest time has left the window. Rows may
-- be deleted at any time.
create table inbox.stretch (
  table_name  text collate "C" not null,
  first_page  bigint not null,
  file        oid not null,
  oldest      timestamptz not null,
  constraint stretch_pkey primary key (table_name, first_page)
);

-- How many messages had each outcome in each minute. Processes add to it every ten seconds. Kept for 14 days.
create table inbox.tally (
  minute    timestamptz not null,
  consumer  text collate "C" not null,
  -- Each process names its first 20 producers. Others count as "other".
  producer  text collate "C" not null,
  -- Or what is wrong with the ids of these messages, under the code that inbox doctor has for it.
  outcome   text collate "C" not null,
  messages  bigint not null,
  -- When the last of these messages had its outcome. Null: some time in that minute.
  last_at   timestamptz,
  constraint tally_pkey primary key (minute, consumer, producer, outcome)
) with (fillfactor = 50);
create index tally_applied on inbox.tally (consumer, minute) where outcome = 'applied';

-- What each route of a declared consumer did in each hour. Processes add to it together with tally. It is only for people.
-- Deleting a row loses no message.
create table inbox.route_tally (
  consumer  text collate "C" not null,
  -- As in declared_route.
  source    text collate "C" not null,
  hour      timestamptz not null,
  -- For messages: taken, applied or failed. For requests: passed, or "refused " and the reason.
  outcome   text collate "C" not null,
  messages  bigint not null,
  last_at   timestamptz not null,
  -- The times of the last failures or refusals. They tell how many came after the last success.
  latest    timestamptz[] not null,
  constraint route_tally_pkey primary key (consumer, source, hour, outcome)
) with (fillfactor = 50);

-- The number of the current generation. A sequence, because every snapshot sees its current value. Never called: there was no
-- rotation yet.
create sequence inbox.generation as bigint minvalue 1;

-- Tells claims that a horizon moved. Set after the change is committed and before anything is deleted. A sequence, because every
-- snapshot sees its current value. Never called: nothing was deleted yet.
create sequence inbox.horizon_mark as bigint minvalue 0;

grant select on sequence inbox.horizon_mark, inbox.generation to public;

-- Each call gives a block of 1,024 positions: the order in which messages were stored and effects were requested. This is not the
-- order of commits, so nothing may read a queue "up to a position".
create sequence inbox.position as bigint increment by 1024;

create sequence inbox.lease as bigint;

-- Both generations of message, for reading.
create view inbox.ledger as select * from inbox.message union all select * from inbox.message_closed;

-- What each consumer has seen, for people. Tables may change between releases. This view does not.
create view inbox.seen as
  select consumer, tenant, producer, message_id, case when processed_at is null then 'stored' else 'processed' end as state,
         processed_at, handler_version, encode(fingerprint, 'hex') as fingerprint, fingerprint_mode
    from inbox.ledger;

-- Every entry that quarantine has or had. Ask here what was decided about a message. An entry may appear twice.
create view inbox.any_entry as
  select id, decided_at, first_failed_at, position, decision_id, digest, repaired_digest, queue, status, code, fingerprint,
         fingerprint_mode, repaired_fingerprint, repaired_mode, delivery_fingerprint
    from inbox.quarantine
  union all
  select * from inbox.decided_entry;

-- If the schema was distributed before release 0.4.0, an upgrade has put the name of that copy into this function. So it is not among
-- those that each release replaces.
create function inbox.former_copy_name(copy text) returns text language sql return copy;
