-- Gives inbox.attempt a key for logical replication. See "Publish the tables" in docs/operations/upgrading.md.
--
-- Before you subscribe, run these statements on both servers, one at a time and outside a transaction.
-- If you copy the schema with pg_dump afterwards, run them only on the publisher.
-- Your service can keep running, but the last "alter table" blocks the table while it reads it once.
-- If an "alter table" times out, repeat it.
set lock_timeout = '2s';
alter table inbox.attempt add replica_id uuid, alter replica_id set default gen_random_uuid();
reset lock_timeout;
update inbox.attempt set replica_id = default where replica_id is null;
create unique index concurrently attempt_replica on inbox.attempt (replica_id);
set lock_timeout = '2s';
alter table inbox.attempt alter replica_id set not null, replica identity using index attempt_replica;
reset lock_timeout;
