alter table inbox.waiting add column if not exists put_off_until timestamptz;
alter table inbox.cancellation add column if not exists digest uuid;
