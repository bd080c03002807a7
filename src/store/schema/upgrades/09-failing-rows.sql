create index if not exists waiting_failing on inbox.waiting (queue, stored_at) where state = 'scheduled' and last_code <> 'handler-deferred';
