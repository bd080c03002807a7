import { addsHeaders } from "../message/credential-headers.ts";
import { Permits } from "../util/permits.ts";
import { destinationSettings, sharedCalls, type MaybeShared } from "./destination-settings.ts";
import type { DeliverFunction, DeliveryContext, Destination } from "./destination.ts";
import { keyFormsOf, sendsKeyAs } from "../message/key-forms.ts";

/** One destination for the relays of all schemas: it is opened once, and their calls count together for its `concurrency`. */
export interface SharedDestination {
  readonly name: string;
  readonly destination: MaybeShared;
  /** Whether a relay has opened it, or is doing so. */
  wasOpened(): boolean;
  close(): Promise<void>;
}

export function shareDestination(name: string, given: Destination | DeliverFunction): SharedDestination {
  const settings = destinationSettings(name, given);
  const { destination: real, batches, concurrency, maxBatch, timeoutMs, afterRefusal } = settings;
  const calls = new Permits(concurrency);
  let opening: Promise<void> | undefined;
  const inTurn = <Answer>({ signal }: DeliveryContext, call: () => Promise<Answer>): Promise<Answer> =>
    calls.with(() => {
      signal.throwIfAborted();
      return call();
    });
  return {
    name,
    destination: {
      concurrency,
      maxBatch,
      timeoutMs,
      retry: real.retry,
      afterRefusal,
      rateLimit: real.rateLimit,
      [sharedCalls]: new Permits(concurrency),
      sendsIdAsKey: real.sendsIdAsKey,
      ...sendsKeyAs(() => keyFormsOf(real)),
      ...(addsHeaders in real && { [addsHeaders]: true }),
      ...(batches
        ? { deliverBatch: (effects, context) => inTurn(context, () => real.deliverBatch!(effects, context)) }
        : { deliver: (effect, context) => inTurn(context, () => settings.deliver(effect, context)) }),
      recipientOf: real.recipientOf && ((effect) => real.recipientOf!(effect)),
      open: () =>
        (opening ??= (async () => real.open?.())().catch((error: unknown) => {
          opening = undefined;
          throw error;
        })),
    },
    wasOpened: () => opening !== undefined,
    close: async () => real.close?.(),
  };
}
