const statements = `
create index waiting_spared on inbox.waiting (queue, source, due_at) where state = 'scheduled' and last_code = 'consumer-failing';

alter table inbox.decision drop constraint decision_kind;
alter table inbox.decision add constraint decision_kind
  check (kind in ('retry', 'apply', 'repair', 'discard', 'purge', 'window', 'erase', 'retire', 'retire-source', 'pause', 'resume'));
create index decision_pause on inbox.decision (queue, id) where kind in ('pause', 'resume');

alter table inbox.tally add column last_at timestamptz;
create index tally_applied on inbox.tally (consumer, minute) where outcome = 'applied';
comment on column inbox.tally.last_at is 'When the last of these messages had its outcome. Null: some time in that minute.';
`;

/** For incidents: messages that wait for a failing handler, pauses, and the time of the last outcome. */
export const incidents = (): string => statements;
