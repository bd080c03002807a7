import { AsyncResource } from "node:async_hooks";
import { setImmediate } from "node:timers";
import type { QueryResult } from "../../statement.ts";
import type { PendingStatement, Wire, WireEvents } from "../pending.ts";
import type { PgFlightParts } from "./pg-client.ts";
import { begins, groupsOf, hasBegin, wordingOf, type Entry, type Group } from "./pg-groups.ts";
import {
  isOutOfDate,
  mayBeOutOfDate,
  outOfDate,
  unnamed,
  type KeptStatements,
} from "./pg-kept-statements.ts";
import type { WireValue } from "./pg-messages.ts";
import { createReceiver, type Receiver } from "./pg-receiver.ts";

/**
 * Sends the statements of a `pg` client in flights. All statements that are requested before the event loop
 * turns leave in one write, and the next flight does not wait for their answers.
 *
 * Inside a transaction, the statements of a flight share one Sync, as JDBC's batches do. A statement with the
 * same text as the previous one is bound again instead of parsed again. This uses the unnamed statement, so
 * PgBouncer works in transaction mode. On direct connections, texts that come again are also prepared under names.
 *
 * Measured with 4 connections and bursts of 200 updates, on 2 cores shared with PostgreSQL 15: 160,000
 * statements/s and 2.4 µs of processor time each. `pg`'s own pipeline reached 42,000 to 55,000, and took 8 to 9
 * µs. Names do the same for texts that alternate: an insert and an update in turn went from 52,000 to 110,000
 * statements/s.
 *
 * If a tracer has wrapped the client's `query`, each statement has a Sync and a call of `query` of its own, so it gets a span.
 */
export function pgFlights(
  parts: PgFlightParts,
  options: { readonly initialStatus: string | null; readonly memory: KeptStatements },
  events: WireEvents,
): Wire {
  const { protocol, toWire, messages } = parts;
  const traced = parts.isTraced();
  let waiting: Entry[] = [];
  const sent: Group[] = [];
  const receiver = createReceiver(parts, sent, events.lost);
  /** The receiver that pg has now. */
  let active: Receiver | undefined;
  let scheduled = false;
  let unanswered = 0;
  let status = options.initialStatus;
  let closedBy: Error | null = null;
  const { memory } = options;
  memory.endTransaction();

  protocol.on("readyForQuery", onReady);
  protocol.on("parameterDescription", onParameters);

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
    close(error) {
      if (closedBy) return;
      closedBy = error;
      protocol.removeListener("readyForQuery", onReady);
      protocol.removeListener("parameterDescription", onParameters);
      endQuery(error);
      for (const group of sent.splice(0)) for (const { statement } of group.entries) reject(statement, error);
      for (const { statement } of waiting.splice(0)) reject(statement, error);
    },
  };

  function entryOf(statement: PendingStatement): Entry | null {
    const wireValues: WireValue[] = [];
    try {
      for (const value of statement.values ?? [])
        wireValues.push(typeof value === "string" ? value : ((toWire(value) ?? null) as WireValue));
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
    // After all answers that have arrived are read: a write wakes the server, which may take this processor.
    setImmediate(flush);
  }

  function flush(): void {
    scheduled = false;
    const idle = sent.length === 0;
    // BEGIN can fail, or be skipped after the COMMIT of a chain. A statement behind it would run outside a transaction.
    if (waiting.length === 0 || closedBy || (!idle && hasBegin(sent.at(-1)!))) return;
    if (idle && !parts.isIdle()) return events.lost(new Error(usedByOthers));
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
      return events.lost(error);
    }
    if (idle) beginQuery();
  }

  function write(group: Group): void {
    if (group.kind !== "inside") {
      memory.endTransaction();
      for (const name of memory.toClose()) messages.statement("C", name);
    }
    // One of the unanswered statements can still fail, and then the following ones are not parsed.
    else if (group !== sent[0]) memory.forgetUnnamed();
    for (const entry of group.entries) {
      const { text } = entry.statement;
      // The application may have deallocated a prepared BEGIN. In a chain, the connection has not left the inbox.
      const bare = group.kind === "simple" || (group.kind === "control" && begins(entry));
      const { name, parseAs } = (entry.use = bare
        ? unnamed()
        : memory.use(entry.statement, entry.wireValues));
      if (entry.wording.changesPath) memory.pathChangedBy(text);
      if (group.kind === "simple") return messages.query(text);
      if (parseAs !== undefined) {
        messages.parse(parseAs, text);
        if (!bare) messages.statement("D", parseAs);
      }
      messages.run(name, entry.wireValues);
    }
    messages.sync();
    if (group.kind !== "inside") memory.forgetUnnamed();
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
    events.lost(error);
  }

  function onParameters({ dataTypeIDs }: { readonly dataTypeIDs: readonly number[] }): void {
    const entry = sent[0]?.entries[sent[0].at];
    if (entry === undefined) return;
    const known = (entry.use!.description.parameters ??= dataTypeIDs);
    if (known.every((type, i) => type === dataTypeIDs[i])) return;
    entry.fault = outOfDate();
    memory.wasOutOfDate();
  }

  function onReady(message: { status?: string } | undefined): void {
    status = message?.status ?? null;
    events.ready(message?.status);
    const group = sent[0];
    if (!group) return;
    const { entries, error, at } = group;
    const failed = error !== undefined;
    const skippedBegin = failed && group.kind === "chain" && at === 0;
    if (!parts.isIdle() || (!failed && !entries.at(-1)!.complete))
      return events.lost(new Error(usedByOthers));
    if (skippedBegin ? status !== "I" : failed && begins(entries[at])) return events.lost(error);
    sent.shift();
    endQuery(error, entries.at(-1));
    for (const { statement, use } of entries) memory.answered(statement.text, use!, failed);
    if (failed) memory.endTransaction();
    if (entries[0]!.command === "DEALLOCATE") memory.forgetAll();
    const atFault = failed ? entries[at] : undefined;
    if (atFault !== undefined && mayBeOutOfDate(atFault.use!, error)) atFault.fault = outOfDate();
    if (failed && (isOutOfDate(error) || isOutOfDate(atFault?.fault))) memory.wasOutOfDate();
    if (skippedBegin) waiting.unshift(...entries.splice(1));
    if (sent.length > 0) beginQuery();
    if (waiting.length > 0) flushSoon();
    settle(group);
  }

  function settle({ entries, error, at }: Group): void {
    // Outside a transaction, the server commits at the Sync. That can fail after the statement was reported as complete.
    const failedAt = error === undefined ? entries.length : Math.min(at, entries.length - 1);
    entries.forEach(({ statement, use, fault, rows, rowCount, command }, index) => {
      if (index > failedAt) reject(statement, skipped(error));
      else if (index === failedAt) reject(statement, isOutOfDate(fault) ? fault : error);
      else if (fault !== undefined) reject(statement, fault);
      else {
        unanswered--;
        const result: QueryResult<unknown> =
          statement.format === undefined
            ? { rows, rowCount, command }
            : { rows, rowCount, command, fields: use!.description.fields };
        statement.resolve(result as QueryResult<never>);
      }
    });
  }

  function reject(statement: PendingStatement, error: unknown): void {
    unanswered--;
    statement.reject(error);
  }
}

const usedByOthers = "Other code sent a query on this client after it had given the client back to the pool.";

/** After an error, the server skips everything up to the next Sync. This is what it would have answered. */
function skipped(cause: unknown): Error {
  const error = new Error("current transaction is aborted, commands ignored until end of transaction block", {
    cause,
  });
  return Object.assign(error, { code: "25P02", severity: "ERROR" });
}
