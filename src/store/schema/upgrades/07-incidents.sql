create index if not exists waiting_spared on inbox.waiting (queue, source, due_at) where state = 'scheduled' and last_code = 'consumer-failing';
create index if not exists decision_pause on inbox.decision (queue, id) where kind in ('pause', 'resume');
alter table inbox.tally add column if not exists last_at timestamptz;
create index if not exists tally_applied on inbox.tally (consumer, minute) where outcome = 'applied';
