-- A seller's id is that of its connected account at Stripe.
create table seller (
  id text primary key,
  token_hash bytea not null unique,
  balance bigint not null default 0
);

create table payout (
  id uuid primary key default gen_random_uuid(),
  seller text not null references seller,
  cents integer not null,
  state text not null default 'pending' check (state in ('pending', 'paid', 'returned')),
  transfer text
);
