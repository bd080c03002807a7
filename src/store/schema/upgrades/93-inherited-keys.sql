alter table inbox.waiting add column if not exists inherits_key boolean;
