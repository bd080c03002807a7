import type { ReservedPlace } from "./reserved-place.ts";

/** How a webhook waits that was not applied. */
export interface Unapplied {
  /** Whether its sender is told to repeat it. If not, it is an ordinary stored message from now on. */
  readonly isCopy: boolean;
  /** The place of an earlier request of its key that has not ended. */
  readonly behind?: ReservedPlace | undefined;
  /** Its own place, which is reserved if later webhooks were stored first. */
  readonly place?: ReservedPlace | undefined;
  /** Why it was not applied, and when a worker tries it. `undefined`: it is ready. */
  readonly failure:
    | {
        readonly code: string;
        readonly error: string;
        /** The file and line that threw it. */
        readonly errorPlace?: string | undefined;
        /** 0: it is ready. */
        readonly delayMs: number;
        readonly deferrals?: number;
        /** All attempts that count. `undefined` if this one does not. */
        readonly attempts: number | undefined;
      }
    | undefined;
}

/** How a webhook waits that is stored before its handler runs. It holds no key, and is due only if its delivery takes long, or never ends. */
export const beforeHandler: Unapplied = {
  isCopy: true,
  failure: {
    code: "busy",
    error: "Its delivery is still running, or its process has died.",
    delayMs: 5_000,
    attempts: undefined,
  },
};
