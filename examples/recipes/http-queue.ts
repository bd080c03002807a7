// A source for a queue with an HTTP API. `GET` returns the next messages, `DELETE` acknowledges a message,
// and `PATCH` returns a message to the queue. See docs/sources/writing-a-source.md.
//
// The source gives each message to the inbox's intake as a delivery. The inbox responds with a settlement,
// which the source passes on to the broker.
import { setTimeout as sleep } from "node:timers/promises";
import { receiveMessage, type Delivery, type Intake, type Source } from "transactional-inbox";

export function httpQueue(url: string): Source {
  const receipts = new Map<Delivery, string>();
  const stopping = new AbortController();
  const { signal } = stopping;
  let reading = Promise.resolve();

  async function read(intake: Intake) {
    while (!signal.aborted) {
      try {
        const response = await fetch(url, { signal });
        const messages = (await response.json()) as { receipt: string; id: string; body: string }[];
        const deliveries = messages.map(({ receipt, id, body }) => {
          const received = receiveMessage({ producer: "payments", id, payload: body });
          const delivery: Delivery = { received, redelivered: false };
          receipts.set(delivery, receipt);
          return delivery;
        });
        await intake.deliver(deliveries);
      } catch (error) {
        if (signal.aborted) return;
        intake.warn(`The queue cannot be read: ${String(error)}`);
        await sleep(1_000);
      }
    }
  }

  return {
    name: "http-queue",
    async start(intake) {
      reading = read(intake);
    },
    async settle(settlements) {
      for (const [delivery, settlement] of settlements) {
        const message = `${url}/${receipts.get(delivery)}`;
        receipts.delete(delivery);
        if (settlement.kind === "ack") await fetch(message, { method: "DELETE" });
        else {
          const delayMs = settlement.kind === "retry" ? settlement.afterMs : 0;
          await fetch(message, { method: "PATCH", body: JSON.stringify({ delayMs }) });
        }
      }
    },
    async stop() {
      stopping.abort();
      await reading;
    },
    async close() {},
  };
}
