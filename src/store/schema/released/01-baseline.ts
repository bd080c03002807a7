import { clockSchema } from "./01-clock.ts";
import { effectsSchema } from "./01-effects.ts";
import { entitiesSchema } from "./01-entities.ts";
import { keysSchema } from "./01-keys.ts";
import { ledgerSchema } from "./01-ledger.ts";
import { quarantineSchema } from "./01-quarantine.ts";
import { replaySchema } from "./01-replay.ts";
import { retentionSchema } from "./01-retention.ts";
import { storingSchema } from "./01-storing.ts";
import { takingSchema } from "./01-taking.ts";
import { tallySchema } from "./01-tally.ts";
import { waitingSchema } from "./01-waiting.ts";
import { workersSchema } from "./01-workers.ts";

const topics = (): readonly string[] => [
  ledgerSchema(),
  entitiesSchema,
  waitingSchema,
  storingSchema(),
  keysSchema,
  clockSchema,
  takingSchema,
  effectsSchema,
  quarantineSchema(),
  workersSchema,
  retentionSchema,
  replaySchema,
  tallySchema,
];

/** Every table and function of the first release. */
export const baseline = (): string => topics().join("");
