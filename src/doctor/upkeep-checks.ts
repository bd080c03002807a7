import { showDuration } from "../util/duration.ts";
import { printable, showBytes, showValue } from "../util/show-value.ts";
import { isOverdue } from "../store/retention/overdue.ts";
import { ifAny, type Check, type Part } from "./check.ts";
import { forecast } from "./growth.ts";

const tablesGrow = "Deleted rows stay on disk, so tables grow and everything becomes slower.";

/** How far ahead a problem is told. */
const forecastMs = 30 * 86_400_000;

/** What makes the inbox slower with time, or does harm one day. */
export const upkeepChecks = {
  /** An earlier release erased data without searching a destination's history. Repeat each such erasure. */
  "erasure-incomplete": ({ histories }) => {
    const missed = histories.filter((one) => one.missedErasureAt !== undefined && !one.hasErasedSince);
    return ifAny([...new Set(missed.map(({ destination }) => showValue(destination)))], (list) => ({
      problem: `An earlier release erased data at ${missed[0]!.missedErasureAt!.toISOString()}, and did not search the history of ${list}.`,
      why: "That history may still hold the data, and a resend would send it again.",
      fix: "Repeat the erasure with this release. If the earlier release made several, repeat them all, because the first one ends this finding.",
    }));
  },

  /** A transaction, a standby or a replication slot has held back vacuum for an hour. */
  "old-transaction": ({ oldTransaction: old }) => {
    if (old === undefined) return undefined;
    const age = old.openMs
      ? `for ${showDuration(old.openMs)}`
      : `while ${old.since} ${old.kind === "session" ? "others" : "transactions"} began`;
    const name = showValue(old.name);
    const why = `PostgreSQL cannot clean up while it is open. ${tablesGrow}`;
    if (old.kind === "session")
      return {
        problem: `A transaction is open ${age}: process ${old.pid} of the role ${name}, ${old.state ?? "state unknown"}.`,
        why,
        fix: "If no one needs it, end it, as that role or as an administrator:",
        commands: [`select pg_terminate_backend(${old.pid});`],
      };
    if (old.kind === "prepared")
      return {
        problem: `The prepared transaction ${name} is open ${age}.`,
        why,
        fix: "Let its transaction manager finish it. If no one needs its changes, undo them, as its owner and in its database:",
        commands: [`rollback prepared ${old.literal};`],
      };
    if (old.pid === undefined)
      return {
        problem: `The unused replication slot ${name} has held back vacuum ${age}.`,
        why: tablesGrow,
        fix: "Start its standby, and let it catch up. If that standby is gone for good, drop the slot as an administrator:",
        commands: [`select pg_drop_replication_slot(${old.literal});`],
      };
    return {
      problem: `The standby ${old.kind === "slot" ? "of the replication slot " : ""}${name} (process ${old.pid}) has held back vacuum ${age}.`,
      why: tablesGrow,
      fix: "End the oldest transaction on that standby, or let the standby catch up. If PostgreSQL may cancel long queries there, run this on the standby instead:",
      commands: ["alter system set hot_standby_feedback = off;", "select pg_reload_conf();"],
    };
  },

  /** Autovacuum is off. */
  "autovacuum-off": ({ server, tables: { withoutAutovacuum: tables } }) =>
    ifAny(server.autovacuum ? tables : ["the whole server"], (list) => ({
      problem: `Autovacuum is off for ${list}.`,
      why: tablesGrow,
      fix: "Turn autovacuum and track_counts on in the settings of the server, and for these tables:",
      commands: tables.map((table) => `alter table ${table} reset (autovacuum_enabled);`),
    })),

  /** Most rows of a large table are dead. */
  "dead-rows": ({ tables: { uncleaned } }) =>
    ifAny(uncleaned, (list) => ({
      problem: `Most rows on disk are deleted ones, and the last vacuum was long ago: ${list}.`,
      why: tablesGrow,
      fix: "Clean up now, and find out why autovacuum does not:",
      commands: uncleaned.map((table) => `vacuum ${table};`),
    })),

  /** Building an index failed. */
  "invalid-index": ({ tables: { invalidIndexes } }) =>
    ifAny(invalidIndexes, (list) => ({
      problem: `PostgreSQL cannot use these indexes, because building them failed: ${list}.`,
      why: "Searches read the whole table instead.",
      fix: "Rebuild them. Those that an interrupted rebuild has left are dropped:",
      commands: invalidIndexes.map(
        (name) => `${/_cc(new|old)\d*$/.test(name) ? "drop" : "reindex"} index concurrently ${name};`,
      ),
    })),

  /** Old ids are deleted too slowly. */
  "cleanup-late": ({ windows, cleanups }) => {
    const late = windows.filter((row) => isOverdue(row));
    const reasons = [
      ...cleanups.flatMap(({ task, lastError }) =>
        lastError
          ? { name: `the last run for ${task} failed`, details: printable(lastError.slice(0, 400)) }
          : [],
      ),
      ...late.map(({ consumer, overdueMs }) => ({
        name: showValue(consumer),
        details: `${showDuration(overdueMs)} late`,
      })),
    ];
    return ifAny(reasons, (list) => ({
      problem: `Old ids are not deleted in time: ${list}.`,
      why: "The ledger grows.",
      fix: "If there is an error, correct it. This tries again, and says how far it comes:",
      commands: ["inbox retention clean"],
    }));
  },

  /** Ids are deleted while the broker can still deliver their messages. The doctor must know how long the broker keeps them. */
  "window-too-short": ({ windows, sources }) => {
    const short = windows.flatMap(({ consumer, producer, windowMs = Infinity }): readonly Part[] => {
      const longer = sources.find((row) => row.consumer === consumer && (row.keptMs ?? 0) > windowMs);
      if (longer === undefined) return [];
      const name = `${producer === undefined ? "" : `${showValue(producer)} for `}${showValue(consumer)}`;
      const kept = `${showDuration(windowMs)}, but ${showValue(longer.source)} keeps messages for ${showDuration(longer.keptMs!)}`;
      return [{ name, details: kept }];
    });
    return ifAny(short, (list) => ({
      problem: `Ids are deleted before the broker deletes their messages: ${list}.`,
      why: "If such a message comes again, no one can tell whether it was applied. It goes to quarantine as late.",
      fix: "Keep the ids for a day longer than the broker keeps messages:",
      commands: ['inbox retention set DURATION --consumer NAME --producer NAME --why "..."'],
    }));
  },

  /** The index of the stored ids will outgrow memory within 30 days. */
  "ledger-outgrows-memory": ({ growth, windows }) => {
    const expected = forecast(growth, windows);
    if (expected === undefined || expected.fitsForMs > forecastMs) return undefined;
    const { indexBytes, finalIndexBytes, memoryBytes, fitsForMs } = expected;
    const when = fitsForMs === 0 ? "no longer fits" : `will not fit in ${showDuration(fitsForMs)}`;
    const grows = finalIndexBytes === Infinity ? "grows forever" : `grows to ${showBytes(finalIndexBytes)}`;
    return {
      problem:
        `The index of the ledger ${when} into the memory that PostgreSQL expects to have. It has ${showBytes(indexBytes)} and ` +
        `${grows}, and effective_cache_size is ${showBytes(memoryBytes)}.`,
      why: "Each new message then reads from the disk, which makes the inbox much slower.",
      fix:
        "Set effective_cache_size to the memory that there is. If that is too little, add some, or keep ids for a shorter time. " +
        "This says how long they are needed:",
      commands: ["inbox retention plan --help"],
    };
  },

  /** The system's sort order has changed. */
  "collation-version": ({ server: { database }, collationChanged }) =>
    collationChanged && {
      problem: `The system sorts text differently than when the indexes of the database ${database} were built.`,
      why: "Handlers may miss rows of your tables, and unique indexes may accept the same text twice.",
      fix: "Rebuild the indexes, then record the new version:",
      commands: [
        `reindex database concurrently ${database};`,
        `alter database ${database} refresh collation version;`,
      ],
    },

  /** This machine's clock differs from the database's by over a minute. */
  clock: ({ aheadMs }) =>
    Math.abs(aheadMs) > 60_000 && {
      problem: `This machine's clock is ${showDuration(Math.abs(aheadMs))} ${aheadMs > 0 ? "ahead of" : "behind"} the database's.`,
      why: "Messages from here have a wrong time, so they may count as late. Signed requests may be refused.",
      fix: "Synchronize both clocks with a time server (NTP).",
    },

  /** The role's default isolation level slows the inbox, and a handler may miss the previous change for its key. */
  isolation: ({ server: { role, isolation } }) =>
    /repeatable|serializable/.test(isolation) && {
      problem: `Transactions of the role ${role} are ${isolation} by default.`,
      why: "Handlers run at that level, so transactions that meet are rolled back and tried again. At repeatable read, a handler can miss the last commit of its key.",
      fix: "Unless your handlers need this, change it, then restart the processes of the inbox:",
      commands: [`alter role ${role} set default_transaction_isolation = 'read committed';`],
    },
} satisfies Record<string, Check>;
