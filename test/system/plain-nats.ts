import assert from "node:assert/strict";
import type { DeliveryContext, Effect, natsDestination } from "transactional-inbox/relay";

/**
 * Publishes an effect through a plain `natsDestination` to a stand-in for the server, and returns it with the payload that was
 * published. Throws if a header was added or lost, so that the effect never arrives.
 */
export async function throughPlainNats(
  make: typeof natsDestination,
  effect: Effect,
  context: DeliveryContext,
): Promise<Effect> {
  const headers = new Map<string, string>();
  let payload: Uint8Array | undefined;
  const destination = make({
    plain: true,
    subject: "effects",
    headers: () => headers,
    client: () => Promise.resolve({ isClosed: () => false, close: () => Promise.resolve() }),
    jetstream: () => ({
      publish(_subject: string, published: Uint8Array | undefined) {
        payload = published;
        return Promise.resolve({ stream: "effects", seq: 1 });
      },
    }),
  });
  await destination.deliver!(effect, context);
  const { "content-type": _type, ...own } = effect.headers;
  assert.deepEqual(Object.fromEntries(headers), own);
  assert.deepEqual(payload ?? null, effect.payload);
  return { ...effect, payload: payload ?? null };
}
