import { computeFingerprint } from "../../message/fingerprint.ts";
import { identityDigest } from "../../message/identity.ts";
import { keyOfTicks } from "../../message/keyless.ts";
import { tickProducer, tickType } from "../../message/tick.ts";
import type { StoredMessage } from "../../store/queue/stored-message.ts";
import type { DueTick } from "./marks.ts";
import type { Tick } from "./schedule-option.ts";

/** Where the ticks of a schedule go. */
export interface TickTarget {
  readonly route: string;
  readonly storesAs: string;
  readonly tenant: string;
  /** The name of the schedule's row. */
  readonly name: string;
}

/** Returns the message of a tick. Its id is such as `nightly/2030-01-31T02:00:00+01:00`. */
export function tickMessage(consumer: string, target: TickTarget, tick: DueTick): StoredMessage {
  const identity = { tenant: target.tenant, producer: tickProducer, id: `${target.route}/${tick.written}` };
  const payload = Buffer.from(JSON.stringify({ date: tick.date } satisfies Tick));
  return {
    ...identity,
    digest: identityDigest(consumer, identity),
    fingerprint: computeFingerprint("j", payload),
    // The mark proves that the tick is new, so it is not late however old it is.
    sentAt: undefined,
    source: target.storesAs,
    key: keyOfTicks(target.name),
    type: tickType,
    time: new Date(tick.time),
    headers: { "content-type": "application/json" },
    payload,
  };
}
