import { nameSchema } from "../../in-schema.ts";
import { copyDecisions, copyRepairs } from "./copy-decisions.ts";
import { copyEffects } from "./copy-effects.ts";
import { copyIds, copyPositions, copyRetention, dropIdIndexes, indexIds } from "./copy-ids.ts";
import { buildQueues, copyMessages } from "./copy-messages.ts";
import { dropOld, keepSeen, lockOld, setAside } from "./set-aside.ts";

/** Some statements, and what to tell the person who waits for them. */
export interface Stage {
  readonly doing: string;
  readonly sql: string;
}

/** What a migration runs around its usual steps, in the same transaction. */
export interface Conversion {
  readonly beforeSteps: readonly Stage[];
  readonly afterBaseline: readonly Stage[];
  readonly afterSteps: readonly Stage[];
}

const idParts = 10;

/**
 * Converts the schema of commit 1416288, whose 13 steps the baseline does not continue. Its tables get the prefix `v13_`, their rows are
 * copied into the baseline, and later steps find them there as in any other database. `schema` is quoted.
 */
export function conversion(schema: string): Conversion {
  const stage = (doing: string, ...sql: string[]): Stage => ({
    doing,
    sql: nameSchema(sql.join("\n"), schema),
  });
  return {
    beforeSteps: [stage("Locking the old tables", lockOld, setAside())],
    afterBaseline: [
      stage("Preparing the new tables", keepSeen, dropIdIndexes),
      ...Array.from({ length: idParts }, (_, part) =>
        stage(`Copying ids, part ${part + 1} of ${idParts}`, copyIds(part, idParts)),
      ),
      stage("Indexing ids", indexIds),
      stage("Copying windows and positions", copyRetention, copyPositions),
      stage("Copying stored and quarantined messages", copyMessages),
      stage("Copying effects", copyEffects(), buildQueues),
      stage("Copying decisions", copyDecisions),
    ],
    afterSteps: [stage("Dropping the old tables", copyRepairs, dropOld)],
  };
}
