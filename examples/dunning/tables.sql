create table invoice (
  id text primary key,
  cents integer not null,
  email text,
  failed_at timestamptz,
  paid boolean not null default false,
  reminded boolean not null default false,
  fee_cents integer not null default 0,
  note text
);

create table unpaid_total (day date primary key, cents bigint not null);
