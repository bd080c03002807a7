-- The slot of a message, 0 to 63: by its key, or by its digest if it has no key. The hash is that of hash partitions, which never
-- changes.
create or replace function inbox.slot_of(message_key text, digest uuid) returns smallint
language sql immutable parallel safe
return (case when message_key is null then get_byte(uuid_send(digest), 0)
             else hashtextextended(message_key collate "C", 0) end & 63)::smallint;
