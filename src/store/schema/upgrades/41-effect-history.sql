alter table inbox.inbox_history add column if not exists expires_at timestamptz;
alter table inbox.inbox_history add column if not exists ended_by text;
alter table inbox.inbox_history add column if not exists may_have_arrived boolean;
alter table inbox.inbox_history add column if not exists shares_id boolean;
alter table inbox.inbox_history drop constraint inbox_history_outcome;
alter table inbox.inbox_history add constraint inbox_history_outcome
  check (outcome in ('applied', 'ignored', 'sent', 'cancelled', 'discarded', 'expired')) not valid;
alter table inbox.declared_route add column if not exists keeps_effects boolean;
alter table inbox.declared_route add column if not exists producer text collate "C";
