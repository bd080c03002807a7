alter table inbox.worker add column if not exists failing_routes text[];
