// All that the oracle lets pass. Each exception quotes the sentence that allows it, and a test finds that sentence in the guide.
import type { Event } from "../lists/entry.ts";
import { events } from "../lists/events.ts";
import type { Delivery } from "../world/journal.ts";
import type { World } from "../world/world.ts";
import type { PromiseName } from "./promises.ts";

export interface Exception {
  readonly promises: readonly PromiseName[];
  readonly guide: "docs/guarantees.md" | "docs/reference/limits.md";
  readonly sentence: string;
  /** `deliveries`: those that the failure is about. */
  applies(world: World, deliveries: readonly Delivery[]): boolean;
}

/** 30% of the shortest timeout of the senders here. */
const soonestStoredSeconds = 1.5;

const metOutage = ({ journal }: World, delivery: Delivery): boolean =>
  journal.eventsAround(delivery).some((name) => (events[name] as Event).isOutage);

/** While a tenant's schema is locked, the default schema takes writes. */
const metNoWrites = (world: World, delivery: Delivery): boolean =>
  metOutage(world, delivery) &&
  (world.has("read-only-database", "silent-database") || !world.has("many-schemas"));

export const exceptions: readonly Exception[] = [
  {
    promises: ["nothing is lost"],
    guide: "docs/guarantees.md",
    sentence: "while PostgreSQL takes writes",
    applies: (world, deliveries) =>
      deliveries.every((one) => !one.answer?.isTaken && metNoWrites(world, one)),
  },
  {
    promises: ["work on a key does not overlap", "a key keeps its order"],
    guide: "docs/guarantees.md",
    sentence: "**Order between different keys**, or between messages without a key.",
    applies: (world) => world.has("idempotency-key"),
  },
  {
    // A run in a shared transaction does not count if another message rolls it back.
    promises: ["a refusal is not a 2xx"],
    guide: "docs/reference/limits.md",
    sentence: "If the handler cannot start in time, the webhook is [stored for later]",
    applies: (world, [delivery]) => world.has("shared") && delivery!.waitedSeconds! >= soonestStoredSeconds,
  },
  {
    promises: ["requests do not pile up"],
    guide: "docs/reference/limits.md",
    sentence: "With many schemas, the default is 30 seconds instead of 5.",
    applies: (world) => world.has("many-schemas"),
  },
  {
    promises: ["a correction reaches each message"],
    guide: "docs/reference/limits.md",
    sentence: "If a copy is applied after a correction has begun, the correction may leave that message out.",
    applies: (world, deliveries) =>
      world.has("idempotent") && deliveries.some(({ phase }) => phase !== "before" && phase !== "settled"),
  },
];
