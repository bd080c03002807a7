import { setTimeout as pause } from "node:timers/promises";
import { ignore } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import { within } from "../../util/within.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { stopSignal } from "../service/stop-signals.ts";

const everyMs = 2_000;
/** A server that hangs gives no error. */
const patienceMs = 5_000;

/** Shows what `read` returns, again and again until Ctrl-C. The last page stays on the terminal. */
export async function showLive(io: Io, read: () => Promise<string>): Promise<void> {
  const { page } = io;
  if (page === undefined) throw new UsageError("--watch needs a terminal.");
  let text = await read();
  io.status("");
  using signal = stopSignal(io);
  signal.addEventListener("abort", () => page(undefined));
  const show = (fault: string): void => page(`Every two seconds, until Ctrl-C.${fault}\n\n${text}`);
  try {
    for (let fault = ""; !signal.aborted;) {
      show(fault);
      await pause(everyMs, undefined, { signal }).catch(ignore);
      if (signal.aborted) break;
      try {
        const next = read();
        if (!(await within(next, patienceMs)) && !signal.aborted)
          show(" This is old: PostgreSQL does not answer.");
        text = await next;
        fault = "";
      } catch (error) {
        fault = ` This is old: ${errorToLog(error)}`;
      }
    }
  } finally {
    page(undefined);
  }
  io.print(text);
}
