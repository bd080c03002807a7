alter table inbox.attempt add column if not exists window_ms bigint;
alter table inbox.attempt add column if not exists key_forms text collate "C";
