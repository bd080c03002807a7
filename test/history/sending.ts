import type { TestContext } from "node:test";
import {
  createAdmin,
  defineConsumer,
  sent,
  type HandlerEffect,
  type MessageHandler,
} from "../../src/index.ts";
import type { Effect } from "../../src/relay.ts";
import { shop } from "../consumer/support.ts";
import { resultOf } from "../support/failed-call.ts";

export const ann = { by: "ann", why: "the partner has lost them" };
export const partner = { destination: "partner" };
const key = { id: "first", key: Buffer.alloc(32, 7) };
export const payloadKeys = { current: () => key, byId: () => key };

/** What a test asks the handler for: an effect, or a change of one. */
type Asked = Partial<HandlerEffect> & { readonly change?: "cancel" | "replace" };

const handler: MessageHandler = async (message, { outbox }) => {
  const answers = [];
  for (const { change, ...asked } of message.json() as Asked[]) {
    const effect = { ...partner, json: {}, ...asked } as HandlerEffect & { id: string };
    if (change === "cancel") answers.push(await outbox.cancel({ ...partner, id: effect.id }));
    else answers.push(change === "replace" ? await outbox.replace(effect) : outbox.send(effect));
  }
  return answers;
};

/** A shop whose destination `partner` has a history. */
export async function sendingShop(t: TestContext, options: object = {}) {
  const place = await shop(t);
  const arrived: { id: string; key: string | undefined; whole: string }[] = [];
  const receiver = { answer: (_effect: Effect): unknown => sent("accepted") };
  function deliver(effect: Effect) {
    arrived.push({
      id: effect.id,
      key: effect.key,
      whole: JSON.stringify([
        effect.digest,
        effect.sharesId,
        effect.type,
        effect.time,
        effect.headers,
        effect.text(),
      ]),
    });
    return receiver.answer(effect) as ReturnType<typeof sent>;
  }
  let orders = 0;
  function open(more: object = {}, ofPartner: object = {}) {
    const destinations = { partner: { history: "90d", deliver, ...ofPartner } };
    const consumer = place.closing(
      defineConsumer({
        ...place.options,
        ...options,
        ...more,
        routes: { orders: { handler } },
        destinations,
      }),
    );
    return {
      consumer,
      /** Resolves with the outbox's answers. */
      async ask(...json: Asked[]) {
        const { result, error } = await consumer
          .route("orders")
          .process({ producer: "web", id: `order-${++orders}`, json })
          .catch(resultOf);
        if (error) throw error;
        return result;
      },
      relay: () => consumer.runDue({ timeLimitMs: 120_000 }),
    };
  }
  const first = open();
  const store = await first.consumer.store();
  const admin = createAdmin({ store });
  return {
    ...place,
    ...first,
    store,
    admin,
    open,
    arrived,
    receiver,
    resend: (filter: object = {}) => admin.resend({ ...partner, ...filter }, ann, { atMost: 1_000 }),
    /** The history, oldest first. */
    kept: async () =>
      (await admin.listHistory(partner)).rows
        .map(({ messageId, outcome, endedBy }) => [messageId, outcome, endedBy].join(" ").trim())
        .reverse(),
  };
}
