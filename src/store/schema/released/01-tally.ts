/** What consumers did, for people. */
export const tallySchema = `
create table inbox.tally (
  minute    timestamptz not null,
  consumer  text collate "C" not null,
  producer  text collate "C" not null,
  outcome   text collate "C" not null,
  messages  bigint not null,
  constraint tally_pkey primary key (minute, consumer, producer, outcome)
) with (fillfactor = 50);
comment on table inbox.tally is
  'How many messages had each outcome in each minute. Processes add to it every ten seconds. Kept for 14 days.';
comment on column inbox.tally.outcome is
  'Or what is wrong with the ids of these messages, under the code that inbox doctor has for it.';
comment on column inbox.tally.producer is 'Each process names its first 20 producers. Others count as "other".';
`;
