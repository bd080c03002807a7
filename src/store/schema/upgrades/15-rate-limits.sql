alter table inbox.waiting add column if not exists held_until timestamptz, add column if not exists turn_from timestamptz;
create index if not exists waiting_held on inbox.waiting (queue, tenant, position) where due_at = held_until;
