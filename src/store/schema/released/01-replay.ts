/** Replays: who processed old messages again, when, why, and how far they came. */
export const replaySchema = `
create table inbox.replay (
  id               bigint generated always as identity,
  policy           text collate "C" not null,
  consumer         text collate "C" not null,
  of_consumer      text collate "C",
  source           text collate "C" not null,
  effects          text collate "C" not null,
  handler_version  text collate "C" not null,
  rate             integer,
  resumes          bigint,
  decided_by       text not null,
  reason           text not null,
  started_at       timestamptz not null default clock_timestamp(),
  seen_at          timestamptz not null default clock_timestamp(),
  ended_at         timestamptz,
  ended            text collate "C",
  error            text,
  counts           jsonb not null default '{}',
  constraint replay_pkey primary key (id),
  constraint replay_policy check (policy in ('rebuild', 'projection', 'compensate')),
  constraint replay_effects check (effects in ('refuse', 'drop', 'send')),
  constraint replay_ended check (ended in ('done', 'stopped', 'failed')),
  constraint replay_ended_at check ((ended is null) = (ended_at is null))
);
create index replay_consumer on inbox.replay (consumer, id);
comment on table inbox.replay is
  'One row for each run of a replay, for people. What was replayed is in the ledger, under the name in consumer.';
comment on column inbox.replay.consumer is 'The name under which messages were processed. Never that of the original consumer.';
comment on column inbox.replay.of_consumer is 'The original consumer.';
comment on column inbox.replay.rate is 'Messages a second at most. Null: as fast as possible.';
comment on column inbox.replay.resumes is 'The earlier run that did not reach its end and was continued.';
comment on column inbox.replay.seen_at is 'The last sign of life. The counts are from then.';
comment on column inbox.replay.ended is
  'done: the source ended. stopped: someone stopped it. failed: see error. Null: it is running, or its process died.';
`;
