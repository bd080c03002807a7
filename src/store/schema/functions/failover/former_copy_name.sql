-- If the schema was distributed before release 0.4.0, it translates the name of that copy into the name that its consumers have
-- noted.
create or replace function inbox.former_copy_name(copy text) returns text
language sql
return copy;
