alter table inbox.waiting add column if not exists failed_deliveries integer;
