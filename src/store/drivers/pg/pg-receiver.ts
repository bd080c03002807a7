import type { QueryResult } from "../../statement.ts";
import { ownParser } from "../own-types.ts";
import type { OnLost } from "../pending.ts";
import type { PgField, PgFlightParts } from "./pg-client.ts";
import type { Entry, Group } from "./pg-groups.ts";
import { unnamed } from "./pg-kept-statements.ts";

/** What pg takes for a query. */
export interface Receiver {
  /** What its property `text` gives. */
  shownText: string;
  /** Whether anyone has read `text`. pg does not, so that was a tracer, whether it wraps `query` or rewrites it. */
  wasRead: boolean;
  values: readonly unknown[] | undefined;
  /** pg puts the callback of `query` here, inside the wrappers of tracers and of its `query_timeout`. */
  callback: ((error: unknown, result?: unknown) => void) | undefined;
}

const watchedText: PropertyDescriptor & ThisType<Receiver> = {
  enumerable: true,
  configurable: true,
  get() {
    this.wasRead = true;
    return this.shownText;
  },
  set(text: string) {
    this.shownText = text;
  },
};

/** Makes the object to which pg passes the server's answers. They go to the first group of `sent`. */
export function createReceiver(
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
    // OpenTelemetry copies a query whose name is undefined, to add a comment.
    name: null,
    shownText: "",
    wasRead: false,
    values: undefined,
    callback: undefined,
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
  const own = receiverPrototype
    ? Object.assign(Object.create(receiverPrototype) as object, receiver)
    : receiver;
  return Object.defineProperty(own, "text", watchedText);
}

const isServerError = (error: unknown): boolean =>
  error instanceof Error && typeof (error as { severity?: unknown }).severity === "string";

/** The result of an answered statement. */
export const resultOf = ({ statement, use, rows, rowCount, command }: Entry): QueryResult<unknown> =>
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
