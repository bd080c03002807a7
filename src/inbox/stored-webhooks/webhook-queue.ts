import type { Message, Received } from "../../message/message.ts";
import { hasWaiting } from "../../store/queue/has-waiting.ts";
import { readRoutes } from "../../store/queue/routes.ts";
import { findPlaces, makeCopy, meetCopy, noteRefusal, type Place } from "../../store/queue/webhook-copies.ts";
import { listSchedules } from "../../store/workers/schedule.ts";
import { hasNoIds, placesOf } from "./own-place.ts";
import { isSame } from "../identify.ts";
import type { LaneContext } from "../lane-context.ts";
import { requestStateOf } from "./request-state.ts";
import type { WebhooksInHand } from "./webhooks-in-hand.ts";

/** What a receiver asks the inbox in order to store webhooks: about workers, schedules and copies. */
export interface WebhookQueue {
  /** Keeps the pool open for a webhook, until the returned function is called. See `WebhooksInHand`. */
  inHand(messages?: readonly Received[]): () => void;
  /** Whether a stored message of the route is ready for a worker, with the key of this one. `queue`: by default, the consumer's. */
  waits(message: Message, queue?: string): Promise<boolean>;
  /** Whether two requests deliver one message, as the consumer's `fingerprint` option compares payloads. */
  isRepeat(one: Message, other: Message): boolean;
  /** For a repeat that has found its webhook stored. `reopened`: process it again. `awaited`: its sender must send it again. */
  meetCopy(message: Message): Promise<"reopened" | "awaited" | undefined>;
  /** Whether a repeat can be stored beside its earlier delivery, because the route keeps no ids. */
  readonly storesRepeats: boolean;
  /** Finds the rows in which a webhook waits, or is in quarantine. */
  findStored(message: Message): Promise<readonly Place[]>;
  /** Records there the status that its sender gets until it is applied. */
  noteRefusal(message: Message, status: number): Promise<void>;
  /** Whether a process of the consumer has died lately, as far as a worker of this process knows. */
  hasProcessDied(): boolean;
  /** Whether a worker for the route is running, in any process. */
  hasWorker(): Promise<boolean>;
  /** Whether scheduled calls take the stored messages of the route, in the schema of this message. */
  isScheduled(message: Message): Promise<boolean>;
}

/** Give it the context that stores webhooks, because these questions must not wait for handlers either. */
export function createWebhookQueue(
  { store, name: { consumer }, identify, settings }: LaneContext,
  inHand: WebhooksInHand,
): WebhookQueue {
  const source = settings.route.storesAs;
  const digestsOf = (message: Message): readonly string[] => placesOf({ ...identify(message), source });
  return {
    inHand: (messages) => inHand.enter(messages),
    waits: ({ tenant, key = "" }, queue = consumer) =>
      hasWaiting(store, { consumer: queue, source, tenant, key }),
    isRepeat: (one, other) => one.id === other.id && isSame(identify(one), identify(other)),
    async meetCopy(message) {
      // One that its receiver has just given to the worker could not run now.
      const mayRun = requestStateOf(message)?.storing === undefined;
      if (mayRun && (await makeCopy(store, digestsOf(message), settings.route.names))) return "reopened";
      return meetCopy(store, digestsOf(message));
    },
    storesRepeats: hasNoIds({ settings }),
    findStored: (message) => findPlaces(store, digestsOf(message)),
    noteRefusal: (message, status) => noteRefusal(store, digestsOf(message), status),
    hasProcessDied: () => inHand.guard?.hasRecentDeath === true,
    async hasWorker() {
      const { reserved, running } = await readRoutes(store, consumer);
      return (
        reserved.includes(source) && running.some(({ owns, isBrief }) => !isBrief && owns.includes(source))
      );
    },
    isScheduled: async () =>
      (await listSchedules(store)).some(
        ({ queue, takes }) => queue === consumer && takes !== "all" && takes.includes(source),
      ),
  };
}
