import { markedHeaders } from "./copy-effects.ts";

/** Decisions and replays. Decisions about messages keep their numbers. Workers finish those that were not finished. */
export const copyDecisions = `
insert into inbox.decision (id, kind, decided_at, decided_by, reason, subject, matched, done, skipped, finished_at)
overriding system value
-- A purge that was interrupted has no entries to go on with.
select id, kind, decided_at, decided_by, reason, inbox.v13_subject(filter), matched, decided, skipped,
       coalesce(finished_at, case when kind = 'purge' then decided_at end)
  from inbox.v13_decision
union all
select d.id + s.decisions, d.kind, d.decided_at, d.decided_by, d.reason,
       case when d.filter ~ '^[{]"id":"[0-9]{1,18}"[}]$'
            then jsonb_build_object('id', ((d.filter::jsonb ->> 'id')::bigint + s.entries)::text)
            else inbox.v13_subject(d.filter) end,
       d.matched, d.decided, d.skipped, d.finished_at
  from inbox.v13_outbox_decision d, inbox.v13_shift s;
select setval('inbox.decision_id_seq', max(id)) from inbox.decision;

insert into inbox.decision (kind, queue, decided_at, decided_by, reason, subject, finished_at)
select case when kind = 'retire' then 'retire-source' else kind end, consumer, decided_at, decided_by, reason,
       inbox.v13_subject(subject), decided_at as finished_at
  from inbox.v13_retention_decision
union all
select 'retire', consumer, retired_at, decided_by, reason,
       jsonb_build_object('successor', successor, 'applied', applied, 'missing', missing), retired_at
  from inbox.v13_retired_consumer
 order by decided_at;

update inbox.quarantine q set decision_id = chosen.decision
  from (select b.entry, min(b.decision) as decision
          from (select unnest(entry_ids) as entry, decision_id as decision from inbox.v13_decision_batch
                union all
                select unnest(o.entry_ids) + s.entries, o.decision_id + s.decisions
                  from inbox.v13_outbox_decision_batch o, inbox.v13_shift s) b
         group by b.entry) chosen
 where q.id = chosen.entry and q.status = 'open';

insert into inbox.replay overriding system value select * from inbox.v13_replay;
select setval('inbox.replay_id_seq', last_value, is_called) from inbox.v13_replay_id_seq;`;

/** What repairs put in place. */
export const copyRepairs = `
update inbox.quarantine q set repaired_payload = r.payload, repaired_key_id = r.payload_key_id
  from inbox.v13_repair r where q.id = r.entry_id;
update inbox.quarantine q
   set repaired_headers = ${markedHeaders("r.repaired_headers")}, repaired_payload = r.repaired_payload,
       repaired_key_id = r.repaired_key_id
  from inbox.v13_outbox_refusal r, inbox.v13_shift s
 where q.id = r.id + s.entries and r.repaired_headers is not null;`;
