import { shellWord, showValue } from "../util/show-value.ts";
import type { LostTime } from "../store/retention/report-use.ts";
import { ifAny, type Problem } from "./check.ts";

/** A consumer whose last changes a failover may have lost. */
export interface Lost {
  readonly consumer: string;
  readonly lost: LostTime;
}

const timeText = (time: number): string => new Date(time).toISOString();

/** The problem that these consumers have, if there are any: messages that no broker delivers again. */
export const lostMessages = (list: readonly Lost[]): Problem | undefined =>
  ifAny(
    list.map(({ consumer, lost }) => ({
      name: showValue(consumer),
      details: `applied between ${timeText(lost.from)} and ${timeText(lost.to)}`,
    })),
    (consumers) => ({
      problem: `Messages may be missing after a restore or a failover of the database: ${consumers}.`,
      why: "The database may lack the last commits. The messages were acknowledged, so they do not come again. Nothing is missing if you only ran pg_upgrade or made a planned switchover.",
      fix: "Find out which are missing, and send them again. Those that are not missing are duplicates. Then delete this note:",
      commands: list.flatMap(({ consumer, lost }) => [
        `inbox reconcile --consumer ${shellWord(consumer)} --since ${timeText(lost.from)} --until ${timeText(lost.to)} --file sent.txt`,
        `update inbox.source set lost = null where consumer = '${consumer.replaceAll("'", "''")}';`,
      ]),
    }),
  );
