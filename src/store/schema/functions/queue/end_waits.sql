-- Makes the first message of each line due that waits for an earlier one. lines: rows of queue, tenant and key. This is only a hint,
-- because such a message is looked at again within a minute.
create or replace function inbox.end_waits(lines text[])
returns void
language plpgsql
set enable_sort = off
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  line text[];
  first bigint;
begin
  -- At a stricter level, a row that a worker has put off again would fail the caller's transaction.
  if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
    return;
  end if;
  foreach line slice 1 in array lines loop
    -- By waiting_aside.
    select w.position into first from inbox.waiting w
     where w.queue = line[1] and w.tenant = line[2] and w.message_key = line[3]
       and w.due_at = w.put_off_until and not starts_with(w.queue, '>')
     order by w.position + 0 limit 1 for update skip locked;
    if found then
      update inbox.waiting w set due_at = now_at where w.position = first;
    end if;
  end loop;
end
$$;
