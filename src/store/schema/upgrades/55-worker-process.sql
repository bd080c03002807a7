alter table inbox.worker add column if not exists process text;
