create index if not exists waiting_aside on inbox.waiting (queue, message_key, tenant, (position + 0))
 where (state = 'quarantined' or due_at = put_off_until) and not starts_with(queue, '>');
