import { nameSchema } from "../in-schema.ts";
import { clockSchema } from "./clock.ts";
import { effectsSchema } from "./effects.ts";
import { entitiesSchema } from "./entities.ts";
import { keysSchema } from "./keys.ts";
import { ledgerSchema } from "./ledger.ts";
import { quarantineSchema } from "./quarantine.ts";
import { replaySchema } from "./replay.ts";
import { retentionSchema } from "./retention.ts";
import { storingSchema } from "./storing.ts";
import { takingSchema } from "./taking.ts";
import { tallySchema } from "./tally.ts";
import { waitingSchema } from "./waiting.ts";
import { workersSchema } from "./workers.ts";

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

/**
 * Every table and function of the first release. Rules for each statement of the store, so that it also works if Citus manages the
 * tables. A test in test/store/citus finds statements that break them.
 *
 * 1. To change rows, use `statement_timestamp()` in `where` and `set`, never `clock_timestamp()`. In functions, read the time into a variable.
 * 2. Do not use any time inside `case` or `coalesce` there, and do not add an interval to a column. Do it before, in a variable or in a
 *    subquery with `offset 0`.
 * 3. In `on conflict`, use the times of `excluded`, and no slice of an array. In `returning`, do not turn times into text.
 * 4. Read sequences and take advisory locks in a statement that reads no table. Each server has its own.
 * 5. Read tables before an `insert`, not in it, if the row gets a new id or the time.
 * 6. An `insert` inside `with` that reads another part of it must also read a table. Otherwise it needs a second worker.
 * 7. A change that finds its rows by `ctid` must not read a part of `with`.
 * 8. After a `with` that changes rows, put an `unnest` of several arrays into a subquery.
 * 9. Do not force a generic plan on an `insert` that selects. Only a real cluster finds this one.
 */
export const baseline = (schema: string): string => nameSchema(topics().join(""), schema);
