alter table inbox.quarantine drop constraint quarantine_status;
-- Not valid, so that no row is read while the table is locked. Every row meets the former constraint.
alter table inbox.quarantine add constraint quarantine_status check (status in ('open', 'retried', 'repaired', 'discarded', 'settled')) not valid;
