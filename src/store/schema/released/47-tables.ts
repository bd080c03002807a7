import { step, type Step } from "../step.ts";

/** Released with 0.12.0. */
export const tableSteps = (): readonly Step[] => [
  step(
    "worker-running",
    ["worker"],
    `alter table inbox.worker add column running uuid[];
comment on column inbox.worker.running is
  'Redelivered messages that the process is running, beside others. Committed before they run. Null: none yet, or a release before 0.12.0.';`,
  ),
  step(
    "give-up-decisions",
    ["decision"],
    `alter table inbox.decision drop constraint decision_kind;
alter table inbox.decision add constraint decision_kind
  check (kind in ('retry', 'apply', 'repair', 'discard', 'purge', 'window', 'erase', 'retire', 'retire-source', 'pause', 'resume', 'cancel',
                  'pause-route', 'resume-route', 'pause-destination', 'resume-destination', 'resend', 'give-up'));`,
  ),
  step(
    "slot-top-ups",
    ["slot"],
    `alter table inbox.slot
  add column last_top_up bigint[], add column first_taken_at timestamptz,
  add column passed_to bigint, add column passed_lines bigint[], add column passed_at bigint[],
  add column next_passed bigint, add column next_passed_xmax xid8,
  add column wanted_for text[], add column wanted_after bigint[], add column wanted_until timestamptz;
comment on column inbox.slot.in_hand is
  'The rows that were handed out with the last lease, less those that were done at its last top-up. Null: there was no lease since this column exists, or for messages since 0.12.0.';
comment on column inbox.slot.lost is
  'Rows that were in hand when a lease ran out. One of them may have killed its process. A relay may have sent them, or may still do so.';
comment on column inbox.slot.last_top_up is
  'The token of the lease, and the number that its worker gave the take. A take that arrives after a later one adds nothing.';
comment on column inbox.slot.first_taken_at is
  'Since when the first row of in_hand has been in hand. Null: the lease has had no top-up, so that is taken_at.';
comment on column inbox.slot.passed_to is
  'Each ready row before this position belongs to one of passed_lines, and does not come before the passed_at of that line. See pass_over.';
comment on column inbox.slot.next_passed is
  'passed_to may move up to this position once every transaction below next_passed_xmax has ended.';
comment on column inbox.slot.wanted_for is
  'Sources whose messages have waited for this lease. If the worker does not take them all, its top-ups end with the rows wanted_after. After the lease, the slot is theirs until wanted_until.';`,
  ),
  step(
    "stretches",
    [],
    `create table inbox.stretch (
  table_name text collate "C" not null,
  first_page bigint not null,
  file oid not null,
  oldest timestamptz not null,
  constraint stretch_pkey primary key (table_name, first_page)
);
comment on table inbox.stretch is
  'As ledger_stretch, for other tables: the cleanup skips 16 pages of a file until their oldest time has left the window. Rows may be deleted at any time.';`,
  ),
];
