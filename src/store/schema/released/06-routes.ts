import { isOpenMessage, lookingBySource } from "./06-routes-looking.ts";
import { storingWithSource } from "./06-routes-storing.ts";
import { takingBySource } from "./06-routes-taking.ts";

const tables = (): string => `
alter table inbox.waiting add column source text collate "C" not null default '';
comment on column inbox.waiting.source is
  'Where the message came from, which decides the handler that takes it. Empty: it was stored without a source, or is an effect.';

-- The origin of a stored message names its topic, queue or stream. Where that fits one of several sources, it is the source.
update inbox.waiting w set source = known.source
  from (select o.position, min(s.source) as source
          from inbox.waiting o
          join inbox.message m on m.digest = o.digest
          join inbox.source s on s.consumer = o.queue
           and regexp_replace(m.origin, '([[][0-9]+])?@[^@]*$', '')
               = any (string_to_array(regexp_replace(s.source, '^nats:([^/]*)/.*$|^[a-z]+:', E'\\\\1'), ','))
         where o.queue in (select c.consumer from inbox.source c where c.source <> '' group by c.consumer having count(*) > 1)
         group by o.position having count(*) = 1) known
 where w.position = known.position;

create index waiting_source on inbox.waiting (queue, source, slot, due_at, position)
 where state in ('ready', 'scheduled') and not starts_with(queue, '>');

create table inbox.route (
  consumer  text collate "C" not null,
  source    text collate "C" not null,
  bound     boolean not null,
  reserved  boolean not null default false,
  constraint route_pkey primary key (consumer, source)
);
comment on table inbox.route is 'The sources whose messages may wait for a consumer.';
comment on column inbox.route.bound is
  'True: the source has a handler of its own, running or not. False: it is retired, was a file that has been read, or is only stored.';
comment on column inbox.route.reserved is
  'A worker has named the source, so a worker for all sources leaves it alone, also while the first one is not running.';

create function inbox.waiting_sources(queue_name text) returns setof text
language plpgsql stable
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
begin
  return query
    with recursive names as (
      (select w.source from inbox.waiting w where w.queue = queue_name and ${isOpenMessage} order by w.source limit 1)
      union all
      select (select w.source from inbox.waiting w
               where w.queue = queue_name and w.source > n.source and ${isOpenMessage} order by w.source limit 1)
        from names n where n.source is not null
    )
    select n.source from names n where n.source is not null;
end
$function$;
comment on function inbox.waiting_sources is 'The sources that have ready or scheduled messages. One probe for each.';
`;

/** Each waiting message has its source, and a worker takes only those of its own handler. */
export const routes = (): string =>
  [tables(), storingWithSource(), lookingBySource(), takingBySource].join("");
