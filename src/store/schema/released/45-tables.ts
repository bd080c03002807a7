import { step, type Step } from "../step.ts";

/** Released with 0.11.0. */
export const tableSteps = (): readonly Step[] => [
  step(
    "put-off-effects",
    ["waiting", "cancellation"],
    `alter table inbox.waiting add column put_off_until timestamptz;
comment on column inbox.waiting.put_off_until is
  'Equals due_at while a relay has put the effect off without an attempt, as for a recipient that is paused.';
alter table inbox.cancellation add column digest uuid;
comment on column inbox.cancellation.digest is 'Of an effect that was cancelled in hand. It finds the effect in the history if that expires there.';`,
  ),
];
