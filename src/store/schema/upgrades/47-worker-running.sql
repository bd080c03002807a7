alter table inbox.worker add column if not exists running uuid[];
