import { randomUUID } from "node:crypto";
import type { EffectInput } from "../../src/outbox/effect.ts";
import { createRelay, type Relay, type RelayOptions } from "../../src/relay/create-relay.ts";
import type { RelayLimits } from "../../src/relay/limits.ts";
import { openOwnSlots, ownQueue } from "../../src/store/effects/producers.ts";
import { settle, type Verdict } from "../../src/store/effects/settle.ts";
import { destinationQueue } from "../../src/store/queue/queue-name.ts";
import type { Lease } from "../../src/store/queue/stored-message.ts";
import { take, type TakenMessage, type TakeRequest } from "../../src/store/queue/take.ts";
import type { Store } from "../../src/store/store.ts";
import type { TestOutbox } from "../outbox/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { withTuning } from "../support/tuning.ts";

export { gate, until } from "../support/wait.ts";

export const effect = (id: string, more: Partial<EffectInput> = {}): EffectInput => ({
  id,
  destination: "there",
  payload: `{"id":"${id}"}`,
  ...more,
});

/** An effect as a relay has it in hand, for a destination without a relay. */
export const taken = (more: Partial<TakenMessage> = {}): TakenMessage => ({
  lease: { slot: 0, token: "1" },
  position: "1",
  attempts: 0,
  deferrals: 0,
  suspect: false,
  expired: false,
  waitedMs: 0,
  digest: "0".repeat(32),
  tenant: "",
  producer: "orders",
  id: "m1",
  fingerprint: { mode: "b", digest: "" },
  key: undefined,
  type: undefined,
  time: undefined,
  headers: {},
  payload: Buffer.from("{}"),
  sealed: undefined,
  ...more,
});

/** The relay that the functions below act for. */
export const relayId = randomUUID();

/** Makes the slots of a destination, as a relay does when it starts. */
export const openDestination = (store: Store, destination = "there"): Promise<void> =>
  openOwnSlots(store, [ownQueue(destination, "orders")]);

/** Takes effects and keeps them, as a relay does. */
export async function takeEffects(
  store: Store,
  destination = "there",
  more: Partial<TakeRequest> = {},
): Promise<readonly TakenMessage[]> {
  const request = {
    workerId: relayId,
    leaseMs: 60_000,
    maxSlots: 64,
    maxMessages: 5_000,
    maxBytes: 1e9,
    done: [],
  };
  return (await take(store, destinationQueue(destination), { ...request, ...more })).messages;
}

/** Says that an effect was sent, or with `more` what else became of it. */
export const verdict = ({ lease, position }: TakenMessage, more: Partial<Verdict> = {}): Verdict => ({
  lease,
  position,
  action: "settle",
  outcome: "sent",
  ...more,
});

/** Records verdicts, and gives slots back. */
export const settleEffects = (
  store: Store,
  verdicts: readonly Verdict[],
  done: readonly Lease[] = [],
  destination = "there",
): Promise<readonly string[]> => settle(store, { destination, verdicts, done });

export interface TestRelayOptions extends Partial<Omit<RelayOptions, "store" | "destinations">> {
  readonly limits?: Partial<RelayLimits>;
}

/** A relay that is started now and stopped with the test. */
export async function startRelay(
  t: Scope,
  { store }: Pick<TestOutbox, "store">,
  destinations: RelayOptions["destinations"],
  { limits, ...options }: TestRelayOptions = {},
): Promise<Relay> {
  const { logger } = keepLog();
  const relay = createRelay(
    withTuning(
      { store, producer: "orders", destinations, logger, stopTimeoutMs: 2_000, ...options },
      { ...limits },
    ),
  );
  onTestEnd(t, () => relay.stop());
  await relay.start();
  return relay;
}

export const networkError = (code: string): Error => Object.assign(new Error(`It failed: ${code}`), { code });
