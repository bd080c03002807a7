-- Locks entities until the transaction ends, and returns their versions in the given order: a JSON array of texts, with null for
-- an entity of which nothing is applied.
create or replace function inbox.lock_entities(consumer_name text, lock_timeout_ms int, tenants text[], entities text[])
returns text
language plpgsql
set lock_timeout = 0
set enable_seqscan = off
as $$
begin
  -- The "set" clause above restores the caller's own lock_timeout when the function returns.
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- Everyone first inserts and then locks, both in this order, so that overlapping batches cannot deadlock.
  insert into inbox.entity (consumer, tenant, entity)
  select consumer_name, c.tenant, c.entity
    from unnest(tenants, entities) as c (tenant, entity)
   order by c.tenant collate "C", c.entity collate "C"
  on conflict (consumer, tenant, entity) do nothing;
  -- "lateral" searches the index for each entity. A join was planned while the table was small, and read all of it later.
  return (
    select json_agg(e.version::text order by c.n)
      from (select g.tenant, g.entity, g.n
              from unnest(tenants, entities) with ordinality as g (tenant, entity, n)
             order by g.tenant collate "C", g.entity collate "C") c
     cross join lateral (select e.version from inbox.entity e
                          where e.consumer = consumer_name and e.tenant = c.tenant and e.entity = c.entity
                            for no key update) e);
end
$$;
