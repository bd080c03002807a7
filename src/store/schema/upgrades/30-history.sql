alter table inbox.declared_route add column if not exists history_ms bigint, add column if not exists history_deleted_to timestamptz,
  add column if not exists history_since timestamptz, add column if not exists history_lacked_to timestamptz, add column if not exists reported_at timestamptz;
