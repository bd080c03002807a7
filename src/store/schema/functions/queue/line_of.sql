-- Names the rows that must stay in order: those of one tenant and key. A row without a key is a line of its own. It is a hash, so
-- that a slot keeps no key that an erasure would have to find.
create or replace function inbox.line_of(tenant text, message_key text, at_position bigint) returns bigint
language sql immutable parallel safe
return coalesce(hashtextextended((tenant || chr(1) || message_key) collate "C", 0), at_position);
