import type { Delivery, Received, Source } from "../../src/index.ts";
import type { FromConsumer, ToConsumer } from "./broker.ts";

/**
 * Reads from the demo's broker. `read` turns a body into a message and never throws. This is all the code you need to
 * connect a queue that the library does not know.
 */
export function brokerSource(read: (body: string) => Received): Source {
  const tags = new WeakMap<Delivery, number>();
  const tell = (message: FromConsumer): void => void process.send?.(message);
  let receive: ((message: object) => void) | undefined;
  return {
    name: "broker",
    async start(intake) {
      receive = (message) => {
        if (!("deliveries" in message)) return;
        const deliveries = (message as ToConsumer).deliveries.map(({ tag, body, redelivered }) => {
          const delivery: Delivery = { received: read(body), redelivered };
          tags.set(delivery, tag);
          return delivery;
        });
        // The broker's prefetch already limits how many messages are in hand.
        void intake.deliver(deliveries);
      };
      process.on("message", receive);
      process.once("disconnect", () => intake.end());
      tell({ ready: true });
    },
    async settle(settlements) {
      const settled = settlements.map(([delivery, settlement]) => ({
        tag: tags.get(delivery)!,
        ack: settlement.kind === "ack",
        afterMs: settlement.kind === "retry" ? settlement.afterMs : 0,
      }));
      tell({ settled });
    },
    async stop() {
      if (receive !== undefined) process.off("message", receive);
    },
    async close() {
      // The broker delivers unsettled messages again, to another consumer.
      if (receive !== undefined && process.connected) process.disconnect?.();
    },
  };
}
