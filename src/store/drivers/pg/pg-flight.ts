import type { QueryResult } from "../../statement.ts";
import type { TransactionStatus } from "../driver.ts";
import { isOutOfDate, withEarlier, type PendingStatement, type Wire, type OnLost } from "../pending.ts";
import { tracedAsCaller } from "../tracers.ts";
import type { PgFlightParts } from "./pg-client.ts";
import {
  begins,
  commits,
  groupsOf,
  hasBegin,
  isOfApplication,
  wordingOf,
  type Entry,
  type Group,
} from "./pg-groups.ts";
import { unnamed } from "./pg-kept-statements.ts";
import type { WireValue } from "./pg-messages.ts";
import { createReceiver, resultOf, type Receiver } from "./pg-receiver.ts";
import { afterReads, withWrites } from "../../../util/io-batch.ts";

/**
 * Sends the statements of a `pg` client in flights. All statements that are requested before the event loop
 * turns leave in one write, and the next flight does not wait for their answers.
 *
 * Inside a transaction, the statements of a flight share one Sync, as JDBC's batches do. `KeptStatements` says which of them need no Parse.
 *
 * Measured with 4 connections and bursts of 200 updates in shared transactions, on 2 cores shared with PostgreSQL 15: 160,000
 * statements/s and 2.4 µs of processor time each. `pg`'s own pipeline reached 42,000 to 55,000, and took 8 to 9 µs.
 *
 * Once a tracer has read a statement, each statement of the application has a Sync and a call of `query` of its own, so it gets a span.
 */
export function pgFlights(parts: PgFlightParts, lost: OnLost, mayName: boolean): Wire {
  const { protocol, toWire, messages, statements } = parts;
  let waiting: Entry[] = [];
  const sent: Group[] = [];
  /** The server has answered these, and their callers do not know yet. */
  const answered: Group[] = [];
  const receiver = createReceiver(parts, sent, lost);
  /** The receiver that pg has now. */
  let active: Receiver | undefined;
  let scheduled = false;
  let unanswered = 0;
  /** The letter of the last ReadyForQuery. */
  let status: string | null = "I";
  let closedBy: Error | null = null;
  statements.endTransaction();

  protocol.on("readyForQuery", onReady);
  protocol.on("parseComplete", onParsed);

  return {
    send(statement) {
      unanswered++;
      if (closedBy) return reject(statement, closedBy);
      const entry = entryOf(statement);
      if (!entry) return;
      waiting.push(entry);
      flushSoon();
    },
    unanswered: () => unanswered,
    status: () => statuses[status ?? ""] ?? "unknown",
    close(error) {
      if (closedBy) return;
      closedBy = error;
      // A COMMIT that was answered must not look lost.
      settleAnswered();
      protocol.removeListener("readyForQuery", onReady);
      protocol.removeListener("parseComplete", onParsed);
      endQuery(error);
      for (const group of sent.splice(0)) for (const { statement } of group.entries) reject(statement, error);
      for (const { statement } of waiting.splice(0)) reject(statement, error);
    },
  };

  function entryOf(statement: PendingStatement): Entry | null {
    const wireValues = [...(statement.values ?? [])] as WireValue[];
    try {
      for (let i = 0; i < wireValues.length; i++)
        if (typeof wireValues[i] !== "string") wireValues[i] = (toWire(wireValues[i]) ?? null) as WireValue;
    } catch (error) {
      reject(statement, error);
      return null;
    }
    return {
      statement,
      wording: wordingOf(statement.text),
      wireValues,
      use: undefined,
      parsed: false,
      earlier: undefined,
      rows: [],
      rowCount: null,
      command: "",
      fault: undefined,
      complete: false,
    };
  }

  function flushSoon(): void {
    if (scheduled) return;
    scheduled = true;
    withWrites(flush);
  }

  function flush(): void {
    scheduled = false;
    const idle = sent.length === 0;
    // BEGIN can fail, or be skipped after the COMMIT of a chain. A statement behind it would run outside a transaction.
    if (waiting.length === 0 || closedBy || (!idle && hasBegin(sent.at(-1)!))) return;
    if (idle && !parts.isIdle()) return lost(new Error(usedByOthers));
    // A tracer may read statements only under a span. So it gets its chance before the groups are made.
    const beginsEarly = idle && isOfApplication(waiting[0]!);
    if (beginsEarly) beginQuery(waiting[0]!);
    const groups = groupsOf(
      waiting,
      sent.every(({ kind }) => kind === "inside") ? status : null,
      parts.isTraced,
    );
    let taken = 0;
    for (const group of groups) {
      sent.push(group);
      taken += group.entries.length;
    }
    waiting = waiting.slice(taken);
    try {
      for (const group of groups) write(group);
      const flight = messages.take();
      if (protocol.stream.writable) protocol.stream.write(flight);
    } catch (error) {
      return lost(error);
    }
    if (idle && !beginsEarly) beginQuery(shownOf(sent[0]!));
  }

  function write(group: Group): void {
    if (group.kind !== "inside") {
      statements.endTransaction();
      for (const name of statements.toClose()) messages.close(name);
    }
    // One of the unanswered statements can still fail, and then the following ones are not parsed.
    else if (group !== sent[0]) statements.forgetUnnamed();
    for (const entry of group.entries) {
      const { text } = entry.statement;
      // The application may have deallocated a prepared BEGIN. In a chain, the connection has not left the inbox.
      const bare = group.kind === "simple" || (group.kind === "control" && (begins(entry) || commits(entry)));
      const { name, parses, describes } = (entry.use = bare
        ? unnamed()
        : statements.use(entry, group, mayName));
      if (bare) statements.forgetUnnamed();
      if (entry.wording.changesSettings && entry.statement.format) statements.settingsChangedBy(text);
      if (group.kind === "simple") return messages.query(text);
      if (parses) messages.parse(name, text);
      messages.run(name, entry.wireValues, describes && !bare);
    }
    messages.sync();
    if (group.kind !== "inside") statements.forgetUnnamed();
  }

  /** Tells pg that the first group is its query. Tracers take it for this statement. */
  function beginQuery({ statement }: Entry): void {
    // A tracer may keep its query, or change it.
    const own = (active = parts.isTraced ? createReceiver(parts, sent, lost) : receiver);
    own.shownText = statement.text;
    own.values = statement.values;
    own.callback = undefined;
    tracedAsCaller(statement, submitActive);
    parts.isTraced ||= own.wasRead;
  }

  function submitActive(): void {
    parts.submit(active!, onCallback);
  }

  /** Calling the callback ends a tracer's span, and stops the timer of pg's query_timeout. */
  function endQuery(error: unknown, entry?: Entry): void {
    const ended = active;
    active = undefined;
    ended?.callback?.(
      error ?? null,
      entry && { rows: entry.rows, rowCount: entry.rowCount, command: entry.command },
    );
  }

  function onCallback(error: unknown): void {
    if (active === undefined || !error) return;
    // This is pg's own query_timeout. The statement may still run, and may still commit.
    active = undefined;
    lost(error);
  }

  function onParsed(): void {
    const entry = sent[0]?.entries[sent[0].at];
    if (entry !== undefined) entry.parsed = true;
  }

  function onReady(message: { status?: string } | undefined): void {
    status = message?.status ?? null;
    const group = sent[0];
    if (!group) return;
    const { entries, error, at } = group;
    const failed = error !== undefined;
    const skippedBegin = failed && group.kind === "chain" && at === 0;
    if (!parts.isIdle() || (!failed && !entries.at(-1)!.complete)) return lost(new Error(usedByOthers));
    if (skippedBegin ? status !== "I" : failed && begins(entries[at])) return lost(error);
    sent.shift();
    endQuery(error, entries.at(-1));
    for (const entry of entries) statements.answered(entry, failed);
    if (failed) statements.endTransaction();
    if (failed && isOutOfDate(error)) statements.forgetAll();
    if (skippedBegin) waiting.unshift(...entries.splice(1));
    // The server has skipped the COMMIT, which must still end the failed transaction.
    else if (failed && at < entries.length - 1 && commits(entries.at(-1))) waiting.unshift(entries.pop()!);
    if (answered.push(group) === 1) afterReads(settleAnswered);
    if (sent.length > 0) beginQuery(shownOf(sent[0]!));
    if (waiting.length > 0) flushSoon();
  }

  function settleAnswered(): void {
    for (const group of answered.splice(0)) settle(group);
  }

  function settle({ entries, error, at }: Group): void {
    // Outside a transaction, the server commits at the Sync. That can fail after the statement was reported as complete.
    const failedAt = error === undefined ? entries.length : Math.min(at, entries.length - 1);
    entries.forEach((entry, index) => {
      const { statement, fault, earlier } = entry;
      if (index > failedAt) reject(statement, skipped(error));
      else if (index === failedAt) reject(statement, error);
      else if (fault !== undefined) reject(statement, fault);
      else {
        unanswered--;
        statement.resolve(withEarlier(resultOf(entry), earlier) as QueryResult<never>);
      }
    });
  }

  function reject(statement: PendingStatement, error: unknown): void {
    unanswered--;
    statement.reject(error);
  }
}

/** The statement that stands for a group. The inbox sends its settings first, and COMMIT last. */
const shownOf = ({ entries }: Group): Entry =>
  entries.find(isOfApplication) ?? entries.findLast(isWork) ?? entries[0]!;

const isWork = (entry: Entry): boolean => !commits(entry);

const statuses: Readonly<Record<string, TransactionStatus>> = { I: "idle", T: "open", E: "failed" };

const usedByOthers = "Other code sent a query on this client after it had given the client back to the pool.";

/** After an error, the server skips everything up to the next Sync. This is what it would have answered. */
function skipped(cause: unknown): Error {
  const error = new Error("current transaction is aborted, commands ignored until end of transaction block", {
    cause,
  });
  return Object.assign(error, { code: "25P02", severity: "ERROR" });
}
