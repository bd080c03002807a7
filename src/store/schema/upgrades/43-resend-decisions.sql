alter table inbox.decision add column if not exists knows_effect_history boolean not null default false;
