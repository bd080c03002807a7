alter table inbox.waiting add column if not exists overtaken_as text collate "C";
