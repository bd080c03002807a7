alter table inbox.quarantine
  add column if not exists repaired_headers  text,
  add column if not exists repaired_payload  bytea,
  add column if not exists repaired_key_id   text collate "C";
