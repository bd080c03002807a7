drop function if exists inbox.withdraw(bigint, bool),
  inbox.take_spread(text, uuid, int, int, int, bigint, smallint[], bigint[], text[], int, bool),
  inbox.take_effects_spread(text, uuid, int, int, int, bigint, smallint[], bigint[], text[], int, bool);

-- If 0.12.0 misses one of their names, its doctor fails.
create or replace function inbox.take_effects_spread(cid, cid, cid) returns void language sql as '';
create or replace function inbox.take_spread(cid, cid, cid) returns void language sql as '';
create or replace function inbox.withdraw(cid, cid, cid) returns void language sql as '';
