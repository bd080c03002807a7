import { LockWatch } from "../doctor/lock-watch.ts";
import { createLog } from "../observe/log.ts";
import type { StoreCore } from "../store/connection.ts";
import { loggerFor, type Io } from "./io.ts";

const lookEveryMs = 1_500;

/** Runs `read`, and says so if a table of the inbox stays locked in the meantime. */
export async function withLockNotice<Result>(
  io: Io,
  store: StoreCore,
  read: () => Promise<Result>,
): Promise<Result> {
  const watch = new LockWatch(store, createLog(loggerFor(io)));
  let looking: Promise<void> | undefined;
  const timer = setInterval(() => void (looking = watch.look()), lookEveryMs);
  try {
    return await read();
  } finally {
    clearInterval(timer);
    await looking;
  }
}
