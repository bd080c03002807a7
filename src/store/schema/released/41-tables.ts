import { step, type Step } from "../step.ts";

/** Released with 0.10.0. */
export const tableSteps = (): readonly Step[] => [
  step(
    "effect-history",
    ["inbox_history", "declared_route"],
    `alter table inbox.inbox_history add column expires_at timestamptz;
alter table inbox.inbox_history add column ended_by text;
alter table inbox.inbox_history add column may_have_arrived boolean;
alter table inbox.inbox_history add column shares_id boolean;
alter table inbox.inbox_history drop constraint inbox_history_outcome;
alter table inbox.inbox_history add constraint inbox_history_outcome
  check (outcome in ('applied', 'ignored', 'sent', 'cancelled', 'discarded', 'expired')) not valid;
comment on column inbox.inbox_history.consumer is
  'As waiting.queue. For an effect, that names its destination, and source names the consumer that keeps the history.';
comment on column inbox.inbox_history.expires_at is 'The end of the lifetime of an effect.';
comment on column inbox.inbox_history.ended_by is 'Who has cancelled or discarded an effect. Releases before 0.10.0 do not say who cancels.';
comment on column inbox.inbox_history.shares_id is 'As in effect_key, which may be cleaned up before the history is.';
alter table inbox.declared_route add column keeps_effects boolean;
alter table inbox.declared_route add column producer text collate "C";
comment on column inbox.declared_route.producer is 'For a destination: the producer of the effects of its consumer.';
comment on column inbox.declared_route.keeps_effects is
  'Set if the row is about a destination, named as in inbox_history: whether effects enter its history now.';`,
  ),
  step("cancelled-by", ["cancellation"], "alter table inbox.cancellation add column cancelled_by text;"),
  step(
    "resend-decisions",
    ["decision"],
    `alter table inbox.decision drop constraint decision_kind;
alter table inbox.decision add constraint decision_kind
  check (kind in ('retry', 'apply', 'repair', 'discard', 'purge', 'window', 'erase', 'retire', 'retire-source', 'pause', 'resume', 'cancel',
                  'pause-route', 'resume-route', 'pause-destination', 'resume-destination', 'resend'));
alter table inbox.decision add column knows_effect_history boolean not null default false;
comment on column inbox.decision.knows_effect_history is
  'For an erasure. False: a release before 0.10.0 ran it, and did not erase from the histories of destinations.';`,
  ),
];
