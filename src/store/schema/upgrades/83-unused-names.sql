-- Only the doctor of 0.12.0 has looked for these names.
drop function if exists inbox.accept(cid, cid, cid), inbox.call_earlier(cid, cid, cid), inbox.cancel(cid, cid, cid), inbox.first_kept(cid, cid, cid), inbox.first_waiting(cid, cid, cid),
  inbox.look(cid, cid, cid), inbox.look_for(cid, cid, cid), inbox.store_behind(cid, cid, cid), inbox.take(cid, cid, cid), inbox.take_effects(cid, cid, cid),
  inbox.take_effects_spread(cid, cid, cid), inbox.take_from(cid, cid, cid), inbox.take_spread(cid, cid, cid), inbox.withdraw(cid, cid, cid);
