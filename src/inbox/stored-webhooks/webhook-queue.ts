import type { Message, Received } from "../../message/message.ts";
import { hasWaiting } from "../../store/queue/has-waiting.ts";
import { readRoutes } from "../../store/queue/routes.ts";
import { meetCopy } from "../../store/queue/webhook-copies.ts";
import { listSchedules } from "../../store/workers/schedule.ts";
import { placesOf } from "./own-place.ts";
import { storedName } from "../routing/source-names.ts";
import { isSame } from "../identify.ts";
import type { LaneContext } from "../lane-context.ts";
import type { WebhooksInHand } from "./webhooks-in-hand.ts";

/** What a receiver asks the inbox in order to store webhooks: about workers, schedules and copies. */
export interface WebhookQueue {
  /** Keeps the pool of a declared consumer open for a webhook, until the returned function is called. See `WebhooksInHand`. */
  readonly inHand?: (messages?: readonly Received[]) => () => void;
  /** Whether a stored message of a source is ready for a worker, with the key of this one. `queue`: by default, the consumer's. */
  waits(message: Message, source: string, queue?: string): Promise<boolean>;
  /** Whether two requests deliver one message, as the consumer's `fingerprint` option compares payloads. */
  isRepeat?(one: Message, other: Message): boolean;
  /** Tells a repeat what has become of its copy. `reopened`: process it again. `awaited`: its sender must send it again. */
  meetCopy?(message: Message, source: string): Promise<"reopened" | "awaited" | undefined>;
  /** Whether a worker for a source is running, in any process. */
  hasWorker(source: string): Promise<boolean>;
  /** Whether scheduled calls take the stored messages of a source, in the schema of this message. */
  isScheduled(message: Message, source: string): Promise<boolean>;
}

/** Give it the context that stores webhooks, because these questions must not wait for handlers either. */
export function createWebhookQueue(
  { store, name: { consumer }, identify }: LaneContext,
  inHand: WebhooksInHand | undefined,
): WebhookQueue {
  return {
    ...(inHand && { inHand: (messages) => inHand.enter(messages) }),
    waits: ({ tenant, key = "" }, source, queue = consumer) =>
      hasWaiting(store, { consumer: queue, source: storedName(source), tenant, key }),
    isRepeat: (one, other) => one.id === other.id && isSame(identify(one), identify(other)),
    meetCopy: (message, source) =>
      meetCopy(store, placesOf({ ...identify(message), source: storedName(source) })),
    async hasWorker(source) {
      const { reserved, running } = await readRoutes(store, consumer);
      const name = storedName(source);
      // A lower-level worker with `untilDrained` reserves nothing.
      return reserved.includes(name) && running.some(({ owns, isBrief }) => !isBrief && owns.includes(name));
    },
    isScheduled: async (_message, source) =>
      (await listSchedules(store)).some(
        ({ queue, takes }) => queue === consumer && takes !== "all" && takes.includes(storedName(source)),
      ),
  };
}
