alter table inbox.waiting add column if not exists refused_with smallint;
