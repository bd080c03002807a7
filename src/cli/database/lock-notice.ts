import { setTimeout as sleep } from "node:timers/promises";
import { InboxError } from "../../errors.ts";
import { LockWatch } from "../../doctor/lock-watch.ts";
import { createLog } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { tableLocks } from "../../store/locks.ts";
import { loggerFor, type Io } from "../io.ts";

const lookEveryMs = 1_500;
const mostWaits = 3;

/** Waits a few seconds until the schema's tables can be read. Then throws `store-unavailable`. */
export async function refuseIfLocked(store: StoreCore): Promise<void> {
  // Straight from the driver: the store reads tables before its first statement.
  const catalog: StoreCore = { ...store, connect: () => store.driver.connect(5_000) };
  for (let waits = 0; ; waits++) {
    const lock = (await tableLocks(catalog)).find(({ mode }) => mode === "AccessExclusiveLock");
    if (lock === undefined) return;
    if (waits === mostWaits) {
      const holder = lock.pid === undefined ? "a prepared transaction" : `server process ${lock.pid}`;
      throw new InboxError(
        "store-unavailable",
        `Schema "${store.schema}" was skipped: its table ${lock.table} is locked by ${holder}.`,
      );
    }
    await sleep(lookEveryMs);
  }
}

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
