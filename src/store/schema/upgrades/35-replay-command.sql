alter table inbox.replay add column if not exists command text;
