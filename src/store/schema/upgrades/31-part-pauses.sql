create index if not exists decision_part_pause on inbox.decision (queue, (coalesce(subject ->> 'route', '')), id)
 where kind in ('pause-route', 'resume-route', 'pause-destination', 'resume-destination');
alter table inbox.source add column if not exists route text collate "C";
