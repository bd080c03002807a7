alter table inbox.cancellation add column if not exists cancelled_by text;
