create index if not exists waiting_quarantined on inbox.waiting (queue, source) where state like 'quarantined%';
create index if not exists quarantine_unnamed on inbox.quarantine (id) where num_nulls(digest) = 1 or reread_as is not null;
