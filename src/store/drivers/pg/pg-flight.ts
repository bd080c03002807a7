import { AsyncResource } from "node:async_hooks";
import type { QueryResult } from "../../statement.ts";
import type { TransactionStatus } from "../driver.ts";
import { ownParser } from "../own-types.ts";
import { isOutOfDate, withEarlier, type PendingStatement, type Wire, type OnLost } from "../pending.ts";
import type { PgField, PgFlightParts } from "./pg-client.ts";
import { begins, commits, groupsOf, hasBegin, wordingOf, type Entry, type Group } from "./pg-groups.ts";
import { unnamed } from "./pg-kept-statements.ts";
import type { WireValue } from "./pg-messages.ts";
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
 * If a tracer has wrapped the client's `query`, each statement has a Sync and a call of `query` of its own, so it gets a span.
 */
export function pgFlights(parts: PgFlightParts, lost: OnLost, mayName: boolean): Wire {
  const { protocol, toWire, messages, statements } = parts;
  const traced = parts.isTraced();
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
      caller: traced ? new AsyncResource("inbox statement") : undefined,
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
    const groups = groupsOf(waiting, sent.every(({ kind }) => kind === "inside") ? status : null, traced);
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
    if (idle) beginQuery();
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

  /** Tells pg that the first group is its query. */
  function beginQuery(): void {
    const { statement, caller } = sent[0]!.entries.at(-1)!;
    // A tracer may keep its query, or change it.
    const own = (active = traced ? (Object.create(receiver) as Receiver) : receiver);
    own.text = statement.text;
    own.values = statement.values;
    own.callback = onCallback;
    if (caller === undefined) parts.submit(own);
    else caller.runInAsyncScope(parts.submit, undefined, own);
  }

  /** Calling the callback ends a tracer's span, and stops the timer of pg's query_timeout. */
  function endQuery(error: unknown, entry?: Entry): void {
    const ended = active;
    active = undefined;
    ended?.callback(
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
    if (sent.length > 0) beginQuery();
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

const statuses: Readonly<Record<string, TransactionStatus>> = { I: "idle", T: "open", E: "failed" };

const usedByOthers = "Other code sent a query on this client after it had given the client back to the pool.";

/** After an error, the server skips everything up to the next Sync. This is what it would have answered. */
function skipped(cause: unknown): Error {
  const error = new Error("current transaction is aborted, commands ignored until end of transaction block", {
    cause,
  });
  return Object.assign(error, { code: "25P02", severity: "ERROR" });
}

/** What pg takes for a query. Tracers read its text and values, and replace its callback to hear of the end. */
interface Receiver {
  text: string;
  values: readonly unknown[] | undefined;
  callback(error: unknown, result?: unknown): void;
}

/** Makes the object to which pg passes the server's answers. They go to the first group of `sent`. */
function createReceiver(
  { protocol, parserOf, receiverPrototype }: PgFlightParts,
  sent: readonly Group[],
  lost: OnLost,
): Receiver {
  const current = (): Entry | undefined => sent[0]?.entries[sent[0].at];

  function complete(tag: string): void {
    const entry = current();
    if (entry === undefined) return lost(new Error("The server answered a statement that was not sent."));
    if (entry.complete) nextResult(entry);
    // Such as "COMMIT", "CREATE TABLE" or "INSERT 0 5".
    let digits = tag.length;
    while (tag.charCodeAt(digits - 1) >= 0x30 && tag.charCodeAt(digits - 1) <= 0x39) digits--;
    const space = tag.indexOf(" ");
    entry.command = space < 0 ? tag : tag.slice(0, space);
    entry.rowCount = digits === tag.length ? null : Number(tag.slice(digits));
    entry.complete = true;
    // The text of a simple group can contain several statements.
    if (sent[0]!.kind !== "simple") sent[0]!.at++;
  }

  const receiver = {
    // OpenTelemetry copies a query that has no such property, to add a comment.
    name: undefined,
    text: "",
    values: undefined,
    callback() {},
    submit: () => null, // it was written with its flight
    handleRowDescription({ fields }: { fields: readonly PgField[] }) {
      const entry = current();
      if (entry === undefined) return;
      if (entry.complete) nextResult(entry);
      entry.use!.description.fields = fields;
    },
    handleDataRow(message: { fields: readonly (string | null)[] }) {
      const entry = current();
      if (entry === undefined || entry.fault !== undefined) return;
      try {
        entry.rows.push(rowOf(entry, message.fields, parserOf));
      } catch (error) {
        entry.fault = error ?? new Error("A type parser threw nothing.");
      }
    },
    handleCommandComplete: (message: { text: string }) => complete(message.text),
    handleEmptyQuery: () => complete(""),
    handlePortalSuspended() {},
    handleCopyInResponse() {
      protocol.sendCopyFail?.("COPY FROM STDIN cannot be used here");
    },
    handleCopyData() {},
    handleReadyForQuery() {}, // pg leaves it out after an error, so it is taken from the protocol
    handleError(error: unknown) {
      const group = sent[0];
      // After an error of the server, ReadyForQuery or the end of the connection follows. After an error of the
      // driver, nothing does.
      if (isServerError(error) && group) group.error ??= error;
      else lost(error);
    },
  };
  return receiverPrototype ? Object.assign(Object.create(receiverPrototype) as object, receiver) : receiver;
}

const isServerError = (error: unknown): boolean =>
  error instanceof Error && typeof (error as { severity?: unknown }).severity === "string";

const resultOf = ({ statement, use, rows, rowCount, command }: Entry): QueryResult<unknown> =>
  statement.format === undefined
    ? { rows, rowCount, command }
    : { rows, rowCount, command, fields: use!.description.fields };

/** Puts a result aside, because another statement of the same text follows. */
function nextResult(entry: Entry): void {
  (entry.earlier ??= []).push(resultOf(entry));
  entry.use = unnamed();
  entry.rows = [];
  entry.complete = false;
}

/** Makes a row of the values that the server sent. `parserOf`: the application's parsers, for the statements of handlers. */
function rowOf(
  { use, statement: { format } }: Entry,
  values: readonly (string | null)[],
  parserOf: PgFlightParts["parserOf"],
): unknown {
  const { fields } = use!.description;
  const asArray = format?.rowMode === "array";
  const list: unknown[] = [];
  const named: Record<string, unknown> = {};
  for (let i = 0; i < fields.length; i++) {
    const { name, dataTypeID } = fields[i]!;
    const text = values[i] ?? null;
    let value: unknown = null;
    if (text !== null) {
      const chosen =
        format === undefined ? ownParser(dataTypeID) : format.types?.getTypeParser(dataTypeID, "text");
      value = (chosen ?? parserOf(dataTypeID))(text);
    }
    if (asArray) list.push(value);
    else named[name] = value;
  }
  return asArray ? list : named;
}
