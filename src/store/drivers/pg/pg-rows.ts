import type { HandlerFormat } from "../../statement.ts";
import { ownParser, type Parser } from "../own-types.ts";
import type { PgField } from "./pg-client.ts";

/** Makes a row of the values that the server sent. `parserOf`: the application's parsers, for the statements of handlers. */
export function rowOf(
  { fields, format }: { readonly fields: readonly PgField[]; readonly format: HandlerFormat | undefined },
  values: readonly (string | null)[],
  parserOf: (typeId: number) => Parser,
): unknown {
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
