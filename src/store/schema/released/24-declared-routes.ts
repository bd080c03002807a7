/** Lets commands name the route of a message without the consumer's module. */
export const declaredRoutes: string = `
create table inbox.declared_route (
  consumer  text collate "C" not null,
  source    text collate "C" not null,
  route     text collate "C" not null,
  applied   text collate "C" not null default '',
  constraint declared_route_pkey primary key (consumer, source)
) with (fillfactor = 50);
comment on table inbox.declared_route is
  'The routes of declared consumers, as their processes last reported them. It is only for people. Deleting a row loses no message.';
comment on column inbox.declared_route.source is 'As in waiting: the name of the route, or one of its former names.';
comment on column inbox.declared_route.applied is
  'The ends of the digests of some messages that the route has applied, the newest first. By these, another route notices that it misses messages.';

alter table inbox.attempt add column source text collate "C";
comment on column inbox.attempt.source is 'As in waiting. Null: an effect, or a release before 0.6.0.';
`;
