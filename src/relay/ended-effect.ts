import type { StandardSchemaV1 } from "@standard-schema/spec";
import { property } from "../message/property.ts";
import type { Events } from "../observe/events.ts";
import type { StoredMessage } from "../store/queue/stored-message.ts";
import { messageOf } from "./inbox-destination.ts";
import { forOwnRoute, type OwnRoute } from "./route-destination.ts";

/** The payload of a message on a destination's `failureRoute`. The message has the effect's tenant and key. */
export interface EndedEffect {
  /** The destination's name. */
  readonly destination: string;
  /** The effect's id. */
  readonly id: string;
  /** The effect's key, or `null` for none. */
  readonly key: string | null;
  /**
   * `quarantined`: the destination has refused it, or the relay has given up. An operator can still retry it. `expired`: its lifetime is
   * over, or its endpoint is gone.
   */
  readonly outcome: "quarantined" | "expired";
  /** False only if no attempt can have reached the receiver. */
  readonly mayHaveArrived: boolean;
  /** Whether only an operator's resend has ended. */
  readonly isResend: boolean;
}

/** The schema for a route that is a destination's `failureRoute`: `validate: endedEffect`. */
export const endedEffect: StandardSchemaV1<EndedEffect> = {
  "~standard": {
    version: 1,
    vendor: "transactional-inbox",
    validate: (value) =>
      typeof property(value, "mayHaveArrived") === "boolean"
        ? { value: value as EndedEffect }
        : { issues: [{ message: "It is not about an effect that has ended." }] },
  },
};

/** Returns the message that reports an effect's end. It is stored only together with that end. */
export function endMessage(route: OwnRoute, end: Events["effect-ended"], messageId: string): StoredMessage {
  const { destination, tenant, producer, id, key, outcome, mayHaveArrived, isResend } = end;
  const json = { destination, id, key: key ?? null, outcome, mayHaveArrived, isResend };
  const content = forOwnRoute(route, {
    destination,
    tenant,
    producer,
    id: messageId,
    key,
    type: "effect-ended",
    time: undefined,
    headers: { "content-type": "application/json" },
    payload: Buffer.from(JSON.stringify(json)),
  });
  return messageOf(content, { consumer: route.consumer, route: route.storesAs, mode: "b" });
}
