import { step, type Step } from "../step.ts";

const turningAway = `
alter table inbox.declared_route add column turns_away boolean;
comment on column inbox.declared_route.turns_away is
  'Whether its receiver stores no webhook during a pause. Null: it has no receiver, or only releases before 0.8.0 have run it.';
`;

const quarantinedCopies = `
alter table inbox.quarantine add column failed_deliveries integer;
comment on column inbox.quarantine.failed_deliveries is
  'Set if a worker has moved the copy of a webhook here. See waiting.failed_deliveries. While the entry is open, a repeat takes the copy back.';
`;

/** The changes of tables, indexes and views since the last release, in their order. Make each with `step`. */
export const tableSteps = (): readonly Step[] => [
  step("turning-away", ["declared_route"], turningAway),
  step("quarantined-copies", ["quarantine"], quarantinedCopies),
];
