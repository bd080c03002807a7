/** Keeps what processes have learned about handlers and destinations. */
export const breakers: string = `
create table inbox.breaker (
  queue         text collate "C" not null,
  name          text collate "C" not null,
  version       integer not null,
  saved_at      timestamptz not null,
  paused_until  timestamptz,
  state         jsonb not null,
  constraint breaker_pkey primary key (queue, name)
) with (fillfactor = 50);
comment on table inbox.breaker is
  'What processes have learned from failures of a handler or a destination, for the next process. Only a failure creates a row. Deleting a row loses no message and no effect.';
comment on column inbox.breaker.name is
  'For a consumer: the source. For a destination: empty for its outages, "asked" for the pause that it asked for, or a hash of one of its recipients.';
comment on column inbox.breaker.version is 'Counts the writes. A process replaces only the version that it has read.';
comment on column inbox.breaker.paused_until is 'When the next probe may go. Null: at once, whatever the state says.';
comment on column inbox.breaker.state is 'Its times are in milliseconds after saved_at.';
`;
