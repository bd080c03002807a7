create index if not exists inbox_history_ignored on inbox.inbox_history (consumer, source, handled_at) where outcome like 'ignored%';
create index if not exists inbox_history_erased on inbox.inbox_history (consumer, source, handled_at) where num_nulls(headers) = 1;
