import type { HandlerFormat } from "../statement.ts";
import { ownParser, type Parser } from "./own-types.ts";
import type { PgField } from "./pg-client.ts";

/** Makes a row of the values that the server sent. `parserOf`: the application's parsers, for the statements of handlers. */
export function rowOf(
  { fields, format }: { readonly fields: readonly PgField[]; readonly format: HandlerFormat | undefined },
  values: readonly (string | null)[],
  parserOf: (typeId: number) => Parser,
): unknown {
  const row = fields.map(({ dataTypeID }, i) => {
    const value = values[i] ?? null;
    if (value === null) return null;
    const chosen =
      format === undefined ? ownParser(dataTypeID) : format.types?.getTypeParser(dataTypeID, "text");
    return (chosen ?? parserOf(dataTypeID))(value);
  });
  if (format?.rowMode === "array") return row;
  const named: Record<string, unknown> = {};
  for (let i = 0; i < fields.length; i++) named[fields[i]!.name] = row[i];
  return named;
}
