alter table inbox.attempt add column if not exists awaited uuid;
alter table inbox.attempt add column if not exists held_until timestamptz;
create index if not exists attempt_awaited on inbox.attempt (queue, at) where awaited is not null;
