create index if not exists waiting_later on inbox.waiting (queue, due_at) where due_at is not null and starts_with(queue, '>');
