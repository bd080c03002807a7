alter table inbox.slot
  add column if not exists last_top_up bigint[], add column if not exists first_taken_at timestamptz,
  add column if not exists passed_to bigint, add column if not exists passed_lines bigint[], add column if not exists passed_at bigint[],
  add column if not exists next_passed bigint, add column if not exists next_passed_xmax xid8,
  add column if not exists wanted_for text[], add column if not exists wanted_after bigint[], add column if not exists wanted_until timestamptz;
