create index if not exists waiting_key on inbox.waiting (queue, message_key, tenant, (position + 0))
 where state in ('ready', 'scheduled') and message_key is not null and not starts_with(queue, '>');
