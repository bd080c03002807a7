import type { PgField, PgFlightParts } from "./pg-client.ts";
import type { Entry, Group } from "./pg-groups.ts";
import { rowOf } from "./pg-rows.ts";

/** What pg takes for a query. Tracers read its text and values, and replace its callback to hear of the end. */
export interface Receiver {
  text: string;
  values: readonly unknown[] | undefined;
  callback(error: unknown, result?: unknown): void;
}

/** Makes the object to which pg passes the server's answers. They go to the first group of `sent`. */
export function createReceiver(
  { protocol, parserOf, receiverPrototype }: PgFlightParts,
  sent: readonly Group[],
  lost: (cause: unknown) => void,
): Receiver {
  const current = (): Entry | undefined => sent[0]?.entries[sent[0].at];

  function complete(tag: string): void {
    const entry = current();
    if (entry === undefined) return lost(new Error("The server answered a statement that was not sent."));
    if (entry.complete) entry.rows = [];
    // Such as "COMMIT", "CREATE TABLE" or "INSERT 0 5".
    let digits = tag.length;
    while (tag.charCodeAt(digits - 1) >= 0x30 && tag.charCodeAt(digits - 1) <= 0x39) digits--;
    const space = tag.indexOf(" ");
    entry.command = space < 0 ? tag : tag.slice(0, space);
    entry.rowCount = digits === tag.length ? null : Number(tag.slice(digits));
    entry.complete = true;
    // The text of a simple group can contain several statements. The last answer counts.
    if (sent[0]!.kind !== "simple") sent[0]!.at++;
  }

  return Object.assign(Object.create(receiverPrototype ?? Object.prototype) as object, {
    // OpenTelemetry copies a query that has no such property, to add a comment.
    name: undefined,
    text: "",
    values: undefined,
    callback() {},
    submit: () => null, // it was written with its flight
    handleRowDescription({ fields }: { fields: readonly PgField[] }) {
      const entry = current();
      if (entry === undefined) return;
      entry.use!.description.fields = fields;
      entry.rows = [];
      entry.complete = false;
    },
    handleDataRow(message: { fields: readonly (string | null)[] }) {
      const entry = current();
      if (entry === undefined || entry.fault !== undefined) return;
      try {
        const shape = { fields: entry.use!.description.fields, format: entry.statement.format };
        entry.rows.push(rowOf(shape, message.fields, parserOf));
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
  });
}

const isServerError = (error: unknown): boolean =>
  error instanceof Error && typeof (error as { severity?: unknown }).severity === "string";
