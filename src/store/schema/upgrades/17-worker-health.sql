alter table inbox.worker add column if not exists failing boolean, add column if not exists failures integer;
