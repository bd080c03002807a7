alter table inbox.attempt add column if not exists predates_window boolean not null default true;
alter table inbox.attempt alter column predates_window set default false;
