import type { HandlerFormat } from "../statement.ts";
import type { DriverConnection } from "./driver.ts";
import type { Roster } from "../../util/roster.ts";

/** A connection that is in use. */
export interface Held<Wait> {
  readonly connection: DriverConnection;
  /** The answer to the last statement. */
  last: Promise<unknown> | undefined;
  /** Whether a handler has sent a statement on it. */
  hasHandler: boolean;
  /** See `HandlerFormat`. */
  hasWebhook?: boolean | undefined;
  /** Set by `noteWaits`, until the statement that was then the last has its answer. */
  wait: Wait | undefined;
  /** Set by `hold`. Takes it out of its roster. */
  leave?: () => boolean;
}

/** Returns the same connection. `held` is in `all` until it is given back. */
export function hold<One extends Held<unknown>>(all: Roster<One>, held: One): DriverConnection {
  const { connection } = held;
  const leave = (held.leave = all.add(held));
  return {
    ...connection,
    query<Row>(text: string, values?: readonly unknown[], format?: HandlerFormat) {
      if (format !== undefined) {
        held.hasHandler = true;
        held.hasWebhook = format.hasWebhook;
      }
      return (held.last = connection.query<Row>(text, values, format));
    },
    release() {
      leave();
      connection.release();
    },
    discard(reason) {
      leave();
      connection.discard(reason);
    },
  };
}

/** Gives a new `wait` to each connection that has none. It is gone at once if the last statement is answered. */
export function noteWaits<Wait>(all: Iterable<Held<Wait>>, newWait: () => Wait): void {
  for (const held of all) {
    if (held.wait !== undefined || held.last === undefined) continue;
    held.wait = newWait();
    const answered = (): void => (held.wait = undefined);
    held.last.then(answered, answered);
  }
}
