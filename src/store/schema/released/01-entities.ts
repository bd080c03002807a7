/** The newest version of each entity, for consumers that apply newer versions only. */
export const entitiesSchema = `
create table inbox.entity (
  version   bigint,
  consumer  text collate "C" not null,
  tenant    text collate "C" not null,
  entity    text collate "C" not null,
  constraint entity_pkey primary key (consumer, tenant, entity)
) with (fillfactor = 80);
comment on table inbox.entity is
  'One row for each entity of a consumer with protect: versions(). Retention does not delete it: without it, an old version would be new again.';
comment on column inbox.entity.version is 'The newest version that is applied. It is written together with the handler''s work.';

create function inbox.lock_entities(consumer_name text, lock_timeout_ms integer, tenants text[], entities text[])
returns text
language plpgsql
set lock_timeout = 0
as $function$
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
$function$;
comment on function inbox.lock_entities is
  'Locks entities until the transaction ends, and returns their versions in the given order: a JSON array of texts, with null for an entity of which nothing is applied.';
`;
