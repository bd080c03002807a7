-- Gives an effect whose id the cleanup has deleted the idempotency key that it had. did_share: shares_id of its row in the history.
create or replace function inbox.restore_key(identity uuid, its_family uuid, reserved uuid, did_share bool)
returns void
language plpgsql
as $$
begin
  if did_share is not null then
    insert into inbox.effect_key (digest, family, reserves, shares_id)
    values (identity, its_family, case when not did_share then reserved end, did_share) on conflict do nothing;
    -- Another producer may have reserved the id since.
    insert into inbox.effect_key (digest, family, shares_id) values (identity, its_family, did_share) on conflict do nothing;
  end if;
end
$$;
