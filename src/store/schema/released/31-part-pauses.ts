/** Lets someone pause one route, or one destination. */
export const partPauses: string = `
alter table inbox.decision drop constraint decision_kind;
alter table inbox.decision add constraint decision_kind
  check (kind in ('retry', 'apply', 'repair', 'discard', 'purge', 'window', 'erase', 'retire', 'retire-source', 'pause', 'resume', 'cancel',
                  'pause-route', 'resume-route', 'pause-destination', 'resume-destination'));
create index decision_part_pause on inbox.decision (queue, (coalesce(subject ->> 'route', '')), id)
 where kind in ('pause-route', 'resume-route', 'pause-destination', 'resume-destination');

alter table inbox.source add column route text collate "C";
comment on column inbox.source.route is 'The route that last read it. Null: the lower-level calls, or a release before 0.7.0.';
`;
