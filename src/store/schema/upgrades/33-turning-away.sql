alter table inbox.declared_route add column if not exists turns_away boolean;
