import { setTimeout as sleep } from "node:timers/promises";
import type { OutageWatch } from "../doctor/outage-watch.ts";
import { ignore, invalidOption } from "../errors.ts";
import type { ScheduledCall } from "../queue/scheduled-call.ts";
import { lastPosition, waits } from "../store/queue/waits.ts";
import type { Store } from "../store/store.ts";

/** How long a relay runs. */
export interface RelayStartOptions {
  /** The scheduled call that it is part of. It then sends what is due now, and ends. */
  readonly call?: ScheduledCall | undefined;
  /**
   * Whether to stop when every effect that is requested by now is sent, expired or waits for a decision. `start` then resolves
   * after the stop. It waits for retries, delays and a destination that is down, so use `call` in a scheduled function. Default:
   * run until `stop` is called.
   */
  readonly untilDrained?: boolean | undefined;
}

/** The start and the stop of a relay. */
export interface RelayLife {
  /**
   * Rejects if the database is unavailable. You may then call it again. Rejects with `invalid-option` once the relay has run and stopped.
   * With `call`, it resolves when nothing more is due, and you may call it any number of times.
   */
  start(options?: RelayStartOptions): Promise<void>;
  /** Takes nothing more, waits for running calls, records their results, and gives back the rest. May be called twice. */
  stop(): Promise<void>;
}

export interface RelayLifeParts {
  readonly start: () => Promise<void>;
  /** Called once, and only after `start` has succeeded. */
  readonly stop: () => Promise<void>;
  /** Sends what is due. */
  readonly once: (call: ScheduledCall, stopping: AbortSignal) => Promise<void>;
  /** The stores of all schemas that the relay serves. */
  readonly stores: () => Promise<readonly Store[]>;
  /** The `ownQueue` of each destination. */
  readonly queues: readonly string[];
  readonly outage: OutageWatch;
}

const lookEveryMs = 20;

/** Starts and stops a relay once, however often that is asked for. */
export function relayLife(parts: RelayLifeParts): RelayLife {
  let started: Promise<void> | undefined;
  let stopped: Promise<void> | undefined;
  let leaveOutage: () => void = ignore;

  /** The scheduled calls that are running. */
  const calls = new Map<AbortController, Promise<void>>();

  function once(call: ScheduledCall): Promise<void> {
    const stopping = new AbortController();
    const leave = parts.outage.use();
    const sent = call.inTime(parts.once(call, stopping.signal)).finally(() => {
      leave();
      stopping.abort();
      calls.delete(stopping);
    });
    calls.set(stopping, sent);
    return sent;
  }

  async function stop(): Promise<void> {
    for (const stopping of calls.keys()) stopping.abort();
    if (calls.size > 0) await Promise.allSettled(calls.values());
    // A relay that is still starting comes up first, so that all of it is stopped.
    if (started !== undefined)
      await (stopped ??= started.then(parts.stop, ignore).finally(() => leaveOutage()));
  }

  async function drained(store: Store): Promise<void> {
    // Others may go on requesting effects. These are not waited for.
    const upTo = await lastPosition(store);
    for (const queue of parts.queues)
      while (stopped === undefined && (await waits(store, queue, upTo))) await sleep(lookEveryMs);
  }

  return {
    async start(options = {}) {
      if (stopped !== undefined) throw invalidOption("This relay was stopped, and cannot start again.");
      if (options.call !== undefined) return once(options.call);
      await (started ??= parts.start().then(
        () => void (leaveOutage = parts.outage.use()),
        (error: unknown) => {
          started = undefined;
          stopped = undefined;
          throw error;
        },
      ));
      if (options.untilDrained !== true) return;
      try {
        for (const store of await parts.stores()) await drained(store);
      } finally {
        await stop();
      }
    },
    stop,
  };
}
