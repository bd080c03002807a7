import { showList, showValue } from "../message/show-value.ts";
import type { Admin } from "../operate/admin.ts";
import type { Io } from "./io.ts";
import { counted } from "./table.ts";

/** Warns if other consumers have used the schema, and this one has not. It may be deployed later, so this is not an error. */
export async function warnOfUnknownConsumer(
  io: Io,
  admin: Admin,
  consumer: string | undefined,
): Promise<void> {
  if (consumer === undefined) return;
  const known = new Set((await admin.retention()).windows.map((one) => one.consumer));
  if (known.size === 0 || known.has(consumer)) return;
  const names = showList([...known].map((name) => showValue(name)));
  io.say(`warning: No consumer ${showValue(consumer)} is known here. Known consumers: ${names}.`);
}

/** Warns of an age that may have been meant in months, before something older is deleted. */
export function warnOfMinutes(io: Io, ms: number): void {
  const minutes = ms / 60_000;
  if (!Number.isInteger(minutes) || minutes < 1 || minutes >= 60) return;
  io.say(`warning: m means minutes. For ${counted(minutes, "month", "months")}, give ${minutes * 31}d.`);
}
