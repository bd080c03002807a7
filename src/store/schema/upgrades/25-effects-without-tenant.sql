alter table inbox.effect add column if not exists is_declared boolean;
alter table inbox.effect alter column is_declared
  set default nullif(current_setting('transactional_inbox.declared_effects', true), '')::boolean;
