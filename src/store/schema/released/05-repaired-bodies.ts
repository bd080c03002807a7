/** Room for the repairs of a converted database, which kept their bodies after they were applied. */
export const repairedBodies = `
alter table inbox.quarantine
  add column repaired_headers  text,
  add column repaired_payload  bytea,
  add column repaired_key_id   text collate "C";
comment on column inbox.quarantine.repaired_payload is
  'What a repair of commit 1416288 put in place. The bodies of later repairs are only in waiting.';
`;
