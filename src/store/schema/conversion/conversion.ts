import { format } from "node:util";
import { copyDecisions, copyRepairs } from "./copy-decisions.ts";
import { copyEffects } from "./copy-effects.ts";
import { copyPositions, copyRetention, createCopyIds, dropIdIndexes, indexIds } from "./copy-ids.ts";
import { buildQueues, copyMessages } from "./copy-messages.ts";
import { dropOld, helpers, keepSeen, lockOld, setAside } from "./set-aside.ts";

/** Some statements, and what to tell the person who waits for them. */
export interface Stage {
  readonly doing: string;
  readonly sql: string;
  /** If set, the stage runs this many times, and `%s` in both texts is the number of the part, from 1. */
  readonly parts?: number;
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
      {
        doing: `Copying ids, part %s of ${idParts}`,
        sql: `select inbox.v13_copy_ids(%s - 1, ${idParts});`,
        parts: idParts,
      },
      stage("Indexing ids", indexIds),
      stage("Copying windows and positions", copyRetention, copyPositions),
      stage("Copying stored and quarantined messages", copyMessages),
      stage("Copying effects", copyEffects(), buildQueues),
      stage("Copying decisions", copyDecisions),
    ],
    afterUpgrades: [stage("Dropping the old tables", copyRepairs, dropOld)],
  };
}

/** Returns a stage for each part of this one. */
export const partsOf = ({ doing, sql, parts }: Stage): readonly Stage[] =>
  parts === undefined
    ? [{ doing, sql }]
    : Array.from({ length: parts }, (_, i) => ({ doing: format(doing, i + 1), sql: format(sql, i + 1) }));
