import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { ignore } from "../../errors.ts";
import { runCleanup, type Cleaned } from "../../inbox/maintenance/run-cleanup.ts";
import { createLog } from "../../observe/log.ts";
import { rotate, type Rotated } from "../../operate/retention/rotate.ts";
import { checkStore } from "../../store/check-store.ts";
import { listRetention, type RetentionRow } from "../../store/retention/list-retention.ts";
import { describeOverdue, isOverdue } from "../../store/retention/overdue.ts";
import { setWindow } from "../../store/retention/set-window.ts";
import type { Store } from "../../store/store.ts";
import { wholeNumber } from "../../options/whole-number.ts";
import { warnOfOption } from "../old-options.ts";
import {
  cleanupStatus,
  type CleanupBacklog,
  type CleanupStatus,
  type ConsumerRetention,
} from "./cleanup-status.ts";
import { paceOf, type PaceOptions } from "./pace.ts";
import { maxDurationMs } from "../../util/duration.ts";

/** @deprecated Use the option `retention` of an inbox. */
export interface CleanupOptions extends PaceOptions {
  readonly store: Store;
  /** How long ids are kept at least, by consumer. */
  readonly windowsMs?: Readonly<Record<string, number>> | undefined;
  readonly onSweep?: ((swept: Sweep) => void) | undefined;
}

/** @deprecated What one run of a cleanup did. */
export interface Sweep extends Pick<Cleaned, "ended" | "durationMs"> {
  readonly identities: number;
  /** Always 0: leftovers are deleted, but not counted apart. */
  readonly strays: number;
  readonly batches: number;
  readonly gaveWay: number;
  readonly consumers: readonly ConsumerRetention[];
  readonly backlog: CleanupBacklog | undefined;
}

/** @deprecated Use `run.health`. */
export interface CleanupHealth {
  readonly status: "ok" | "behind" | "failed" | "idle";
  readonly backlog: CleanupBacklog | undefined;
}

/** @deprecated Inboxes delete old ids by themselves. */
export interface Cleanup extends AsyncDisposable {
  start(): Promise<void>;
  stop(): Promise<void>;
  once(options?: { readonly signal?: AbortSignal | undefined }): Promise<Sweep>;
  status(): Promise<CleanupStatus>;
  health(): CleanupHealth;
  rotate(): Promise<Rotated & { readonly durationMs: number }>;
}

/** @deprecated Inboxes delete old ids by themselves. From cron, run `inbox retention clean`. */
export function createCleanup(options: CleanupOptions): Cleanup {
  const { store, windowsMs = {} } = options;
  checkStore(store);
  for (const [consumer, ms] of Object.entries(windowsMs))
    wholeNumber(`windowsMs.${consumer}`, ms, Number.NaN, 1, maxDurationMs);
  const pace = paceOf(options);
  const log = createLog(undefined, store.sealer.seals);
  const stopping = new AbortController();
  let health: CleanupHealth = { status: "idle", backlog: undefined };
  let declared = false;
  let loop: Promise<void> | undefined;

  async function declare(): Promise<void> {
    if (!declared) await declareWindows(store, windowsMs);
    declared = true;
  }

  function onStart(rows: readonly RetentionRow[]): void {
    for (const row of rows)
      if (isOverdue(row, pace.everyMs)) log.repeated("warn", row.consumer, describeOverdue(row));
  }

  async function once(notWithinMs: number, signal: AbortSignal | undefined): Promise<Sweep> {
    await declare();
    const { ended, deleted, parts, locked, durationMs } = await runCleanup(store, "messages", {
      workerId: randomUUID(),
      pace,
      notWithinMs,
      signal,
      onStart,
    });
    const counts = { ended, identities: deleted, strays: 0, batches: parts, gaveWay: locked, durationMs };
    if (ended === "busy" || health.status === "failed") health = { status: "idle", backlog: undefined };
    if (ended === "busy" || ended === "not due") return { ...counts, consumers: [], backlog: undefined };
    const { consumers, backlog } = await cleanupStatus(store, pace.everyMs);
    health = { status: backlog.behind ? "behind" : "ok", backlog };
    const swept = { ...counts, consumers, backlog };
    options.onSweep?.(swept);
    return swept;
  }

  async function run({ signal }: AbortController): Promise<void> {
    while (!signal.aborted) {
      await once(pace.everyMs, signal).catch((error: unknown) => {
        health = { ...health, status: "failed" };
        log.repeated("error", "", `Cleanup failed, and will be tried again: ${log.textOf(error)}`);
      });
      await pause(Math.min(pace.everyMs, pace.leaseMs), undefined, { signal }).catch(ignore);
    }
  }

  async function stop(): Promise<void> {
    stopping.abort();
    await loop;
  }

  return {
    async start() {
      await declare();
      loop ??= run(stopping);
    },
    stop,
    once: ({ signal } = {}) => once(0, signal),
    status: () => cleanupStatus(store, pace.everyMs),
    health: () => health,
    async rotate() {
      await declare();
      const startedAt = performance.now();
      return { ...(await rotate(store, pace)), durationMs: performance.now() - startedAt };
    },
    [Symbol.asyncDispose]: stop,
  };
}

/** The longest window wins. */
async function declareWindows(store: Store, windowsMs: Readonly<Record<string, number>>): Promise<void> {
  const rows = await listRetention(store);
  for (const [consumer, windowMs] of Object.entries(windowsMs)) {
    const row = rows.find((one) => one.consumer === consumer && one.producer === undefined);
    const storedMs = row === undefined ? 0 : (row.windowMs ?? Infinity);
    if (storedMs < windowMs)
      await setWindow(store, { consumer }, windowMs, { by: "createCleanup", why: "its option windowsMs" });
    if (storedMs > windowMs)
      warnOfOption(
        `windowsMs.${consumer} is shorter than the stored window, which stays. See: npx --no-install inbox retention set`,
      );
  }
}
