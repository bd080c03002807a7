import { step, type Step } from "../step.ts";

/** The changes of tables, indexes and views since the last release, in their order. Make each with `step`. */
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
];
