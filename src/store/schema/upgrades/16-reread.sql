alter table inbox.quarantine add column if not exists reread_by bigint, add column if not exists reread_as uuid[];
create index if not exists quarantine_reread on inbox.quarantine (queue, id) where status = 'open' and reread_by is not null;
create index if not exists quarantine_next on inbox.quarantine (previous_id) where previous_id is not null;
