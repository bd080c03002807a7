create index if not exists waiting_tenant on inbox.waiting (queue, slot, tenant, coalesce(due_at, '-infinity'), position)
  where state in ('ready', 'scheduled') and starts_with(queue, '>');
