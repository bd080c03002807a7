-- Versions 81 to 85 had defaults that read settings, which Citus refuses in an insert that reads a table.
-- The function settle reads the settings instead.
alter table inbox.attempt alter column window_ms drop default, alter column key_forms drop default;
