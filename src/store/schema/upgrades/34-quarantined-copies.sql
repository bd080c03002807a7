alter table inbox.quarantine add column if not exists failed_deliveries integer;
