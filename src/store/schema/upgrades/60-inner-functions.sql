drop function if exists inbox.withdraw(bigint, bool),
  inbox.take_spread(text, uuid, int, int, int, bigint, smallint[], bigint[], text[], int, bool),
  inbox.take_effects_spread(text, uuid, int, int, int, bigint, smallint[], bigint[], text[], int, bool);
