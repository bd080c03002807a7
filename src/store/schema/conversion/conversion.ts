import { copyDecisions, copyRepairs } from "./copy-decisions.ts";
import { copyEffects } from "./copy-effects.ts";
import { copyPositions, copyRetention, createCopyIds, dropIdIndexes, indexIds } from "./copy-ids.ts";
import { buildQueues, copyMessages } from "./copy-messages.ts";
import { dropOld, helpers, keepSeen, lockOld, setAside } from "./set-aside.ts";

/** Some statements, and what to tell the person who waits for them. */
export interface Stage {
  readonly doing: string;
  readonly sql: string;
}

/** What a migration runs around its usual statements, in the same transaction. */
export interface Conversion {
  readonly beforeTables: readonly Stage[];
  readonly afterTables: readonly Stage[];
  readonly afterUpgrades: readonly Stage[];
}

const idParts = 10;

/**
 * Converts the schema of commit 1416288, after whose 13 steps the versions began again. Its tables get the prefix `v13_`, and their rows
 * are copied into new tables. Those count as version 1, so the upgrades find the rows as in any other database.
 */
export function conversion(): Conversion {
  const stage = (doing: string, ...sql: string[]): Stage => ({
    doing,
    sql: sql.join("\n").replace(/^\s*(--.*)?\n/gm, ""),
  });
  return {
    beforeTables: [stage("Locking the old tables", lockOld, setAside())],
    afterTables: [
      stage("Preparing the new tables", helpers, keepSeen, dropIdIndexes, createCopyIds()),
      ...Array.from({ length: idParts }, (_, part) =>
        stage(
          `Copying ids, part ${part + 1} of ${idParts}`,
          `select inbox.v13_copy_ids(${part}, ${idParts});`,
        ),
      ),
      stage("Indexing ids", indexIds),
      stage("Copying windows and positions", copyRetention, copyPositions),
      stage("Copying stored and quarantined messages", copyMessages),
      stage("Copying effects", copyEffects(), buildQueues),
      stage("Copying decisions", copyDecisions),
    ],
    afterUpgrades: [stage("Dropping the old tables", copyRepairs, dropOld)],
  };
}
