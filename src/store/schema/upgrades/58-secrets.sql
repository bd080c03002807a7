alter table inbox.declared_route add column if not exists secret_headers text collate "C", add column if not exists scrubbed_headers text collate "C",
  add column if not exists encrypts boolean;
