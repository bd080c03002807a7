/** Keeps what each route has taken and refused, and which routes a process finds failing. */
export const routeTraffic: string = `
create table inbox.route_tally (
  consumer  text collate "C" not null,
  source    text collate "C" not null,
  hour      timestamptz not null,
  outcome   text collate "C" not null,
  messages  bigint not null,
  last_at   timestamptz not null,
  latest    timestamptz[] not null,
  constraint route_tally_pkey primary key (consumer, source, hour, outcome)
) with (fillfactor = 50);
comment on table inbox.route_tally is
  'What each route of a declared consumer did in each hour. Processes add to it together with tally. It is only for people. Deleting a row loses no message.';
comment on column inbox.route_tally.source is 'As in declared_route.';
comment on column inbox.route_tally.outcome is
  'For messages: taken, applied or failed. For requests: passed, or "refused " and the reason.';
comment on column inbox.route_tally.latest is 'The times of the last failures or refusals. They tell how many came after the last success.';

alter table inbox.worker add column failing_routes text[];
comment on column inbox.worker.failing_routes is 'The routes that make it failing. Null: the lower-level calls, or a release before 0.7.0.';
`;
