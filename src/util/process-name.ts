import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { hasCode } from "../errors.ts";

/** Names this process among all that have run on any host. */
export const processName: string = `${hostname()} ${process.pid} ${randomUUID()}`;

/** Whether a `processName` is that of a process on this host which has ended. A restarted container has the same process id again. */
export function hasEnded(name: string): boolean {
  const [host, pid] = name.split(" ");
  if (host !== hostname() || name === processName) return false;
  try {
    // The signal 0 only asks whether the process exists.
    return Number(pid) === process.pid || !process.kill(Number(pid), 0);
  } catch (error) {
    return hasCode(error, "ESRCH");
  }
}
