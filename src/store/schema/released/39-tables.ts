import { step, type Step } from "../step.ts";

/** Released with 0.9.0. */
export const tableSteps = (): readonly Step[] => [
  step(
    "webhook-states",
    ["waiting"],
    `alter table inbox.waiting add column overtaken_as text collate "C";
comment on column inbox.waiting.overtaken_as is
  'The state of a stored webhook that later ones may overtake: overtaken, isolated or unordered. Read it with webhook_state.';`,
  ),
];
