alter table inbox.slot add column if not exists in_hand bigint[], add column if not exists lost bigint[];
alter table inbox.waiting add column if not exists replaced_for uuid[];
