/** If Citus manages the inbox's tables, it also gets those that this transaction creates. Otherwise they would commit separately. */
export const keepPlacement = `do $placement$
begin
if to_regclass('pg_dist_partition') is not null then
  perform set_config('citus.use_citus_managed_tables', 'on', true)
     from pg_dist_partition p where p.logicalrelid = to_regclass('inbox.message');
end if;
end
$placement$`;
