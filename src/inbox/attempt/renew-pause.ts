import { hasCode } from "../../errors.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { LaneContext } from "../lane-context.ts";

/** The table with the pause is locked in the message's own schema. The message waits, as it does for a locked ledger. */
export class PauseLocked extends Error {}

/**
 * Asks about the pause right before a handler, in the handler's transaction. Asking through the pool would not do: the pool may be too
 * slow, or have no other connection. Rejects with `PauseLocked`, or if the connection is lost.
 */
export const renewPause = ({ pause, store, settings }: LaneContext, tx: LaneTransaction): Promise<void> =>
  pause.renewWith(async (schema) => {
    const seen = await tx.readPause(schema);
    if (!("error" in seen)) return seen;
    const cause = seen.error;
    const text = `The pause in schema "${schema}" cannot be read`;
    if (schema === store.schema && hasCode(cause, "55P03")) throw new PauseLocked(`${text}.`, { cause });
    // Trouble in the default schema must not stop the tenants whose schemas are healthy.
    settings.log.repeated(
      "warn",
      text,
      `${text}, so handlers go on without it: ${settings.log.textOf(cause)}`,
    );
    return undefined;
  });
