alter table inbox.attempt add column if not exists source text collate "C";
