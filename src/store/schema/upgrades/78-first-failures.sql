alter table inbox.waiting add column if not exists first_failed_at timestamptz;
