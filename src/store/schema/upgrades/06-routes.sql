alter table inbox.waiting add column if not exists source text collate "C" not null default '';
-- The origin of a stored message names its topic, queue or stream. Where that fits one of several sources, it is the source.
update inbox.waiting w set source = known.source
  from (select o.position, min(s.source) as source
          from inbox.waiting o
          join inbox.message m on m.digest = o.digest
          join inbox.source s on s.consumer = o.queue
           and regexp_replace(m.origin, '([[][0-9]+])?@[^@]*$', '')
               = any (string_to_array(regexp_replace(s.source, '^nats:([^/]*)/.*$|^[a-z]+:', E'\\1'), ','))
         where o.queue in (select c.consumer from inbox.source c where c.source <> '' group by c.consumer having count(*) > 1)
         group by o.position having count(*) = 1) known
 where w.position = known.position;
create index if not exists waiting_source on inbox.waiting (queue, source, slot, due_at, position)
 where state in ('ready', 'scheduled') and not starts_with(queue, '>');
