/** Tells an effect that belongs to no tenant from one whose tenant an older call has left out. */
export const effectsWithoutTenant = `
alter table inbox.effect add column is_declared boolean;
alter table inbox.effect alter column is_declared
  set default nullif(current_setting('transactional_inbox.declared_effects', true), '')::boolean;
comment on column inbox.effect.is_declared is
  'True: a declared consumer has requested it, so its tenant is meant, also if it has none. Null: unknown. An effect without a tenant may then stand for that of a tenant.';
`;
