-- Makes the first 500 messages of each line due that wait for an earlier one. lines: rows of queue, tenant and key. This is only a
-- hint, because such a message is looked at again within a minute.
create or replace function inbox.end_waits(lines text[])
returns void
language plpgsql
set enable_sort = off
set enable_seqscan = off
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  firsts bigint[];
begin
  for n in 1 .. cardinality(lines) / 3 loop
    -- By waiting_aside.
    firsts := array(select w.position from inbox.waiting w
                     where w.queue = lines[n][1] and w.tenant = lines[n][2] and w.message_key = lines[n][3]
                       and w.due_at = w.put_off_until and not starts_with(w.queue, '>')
                     order by w.position + 0 limit 500 for update skip locked);
    if cardinality(firsts) > 0 then
      update inbox.waiting w set due_at = now_at where w.position = any (firsts);
    end if;
  end loop;
exception when serialization_failure then
  -- A worker has put one off again since the caller's snapshot. A hint must not fail the caller's transaction.
  return;
end
$$;
