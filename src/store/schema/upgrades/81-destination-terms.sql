alter table inbox.attempt add column if not exists window_ms bigint;
alter table inbox.attempt add column if not exists key_forms text collate "C";
alter table inbox.attempt alter column window_ms set default nullif(current_setting('transactional_inbox.window_ms', true), '')::bigint;
alter table inbox.attempt alter column key_forms set default nullif(current_setting('transactional_inbox.key_forms', true), '');
