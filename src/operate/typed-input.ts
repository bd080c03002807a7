// What people type to choose messages, on the command line or in a form of the console.
import { invalidOption } from "../errors.ts";
import type { StoreCore } from "../store/connection.ts";
import { isStoredName, type NameKind } from "../store/explain/stored-name.ts";

/** Each field that chooses messages by a value, and the name that it is compared with. The others never have spaces around them. */
export const choosingFields: Readonly<Record<string, NameKind | undefined>> = {
  consumer: "consumer",
  of: "consumer",
  destination: "destination",
  route: "route",
  producer: "producer",
  tenant: "tenant",
  id: "id",
  messageId: "id",
  effectId: "id",
  type: "type",
  key: "key",
  code: undefined,
  group: undefined,
  text: undefined,
};

/** A text without the spaces, line ends and invisible marks that come with pasting. A text that has nothing else stays as it is. */
export const trimmed = (text: string): string => /[^\s\p{Cf}](?:[^]*[^\s\p{Cf}])?/u.exec(text)?.[0] ?? text;

/** Returns the `trimmed` value of a field, unless a stored message really has the value as it was typed. */
export async function meantValue(
  stores: readonly StoreCore[],
  { field, value, inLedger }: { readonly field: string; readonly value: string; readonly inLedger: boolean },
): Promise<string> {
  const kind = choosingFields[field];
  if (kind === undefined || trimmed(value) === value) return trimmed(value);
  return (await isStoredName(stores, { kind, name: value, inLedger })) ? value : trimmed(value);
}

/** Throws `invalid-option` if a field was given different values, because only one would count. */
export function refuseRepeated(name: string, values: readonly string[]): void {
  if (new Set(values).size > 1)
    throw invalidOption(
      `${name} is given more than once, but takes one value. Nothing was done. Give each value in a call of its own.`,
    );
}

/** A sentence for a range of time that nothing can be in. */
export const emptyRangeText = ({
  since,
  until,
}: Partial<Record<"since" | "until", Date | undefined>>): string | undefined =>
  since !== undefined && until !== undefined && since >= until
    ? `Nothing can match, because the start (${since.toISOString()}) is not before the end (${until.toISOString()}).`
    : undefined;
