/** Finds stored messages and effects that have failed, however many others wait for a delay. */
export const failingRows: string = `
create index waiting_failing on inbox.waiting (queue, stored_at) where state = 'scheduled' and last_code <> 'handler-deferred';
`;

/** Records that a sender was told to deliver a message again, or that it waits in its lane. */
export const awaitedMessages: string = `
alter table inbox.attempt add column awaited uuid;
alter table inbox.attempt add column held_until timestamptz;
create index attempt_awaited on inbox.attempt (queue, at) where awaited is not null;
comment on column inbox.attempt.awaited is
  'The digest of a message whose sender was told to deliver it again. If the attempt does not count towards the limit, digest is null.';
comment on column inbox.attempt.held_until is
  'Set if the awaited message waits in the lane of a process instead. Its next attempt has ended by this time.';
`;
