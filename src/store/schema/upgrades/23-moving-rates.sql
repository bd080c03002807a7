alter table inbox.rate add column if not exists written bigint not null default 0;
alter table inbox.rate drop constraint rate_pkey;
alter table inbox.rate add constraint rate_pkey primary key (queue, tenant, written);
