import { setTimeout as sleep } from "node:timers/promises";
import { formats } from "../../../src/index.ts";
import { pubsubFormat } from "../../../src/brokers/pubsub/pubsub-format.ts";
import { PubsubSession } from "../../../src/brokers/pubsub/pubsub-session.ts";
import type { Pulled, Subscriber } from "../../../src/brokers/pubsub/subscription-api.ts";
import { createItemReader } from "../../../src/message/formats/read-items.ts";
import type { Source } from "../../../src/inbox/source.ts";

interface Entry {
  readonly id: string;
  isAcknowledged: boolean;
  /** Set while a consumer has it. */
  ackId: string | undefined;
}

/**
 * Stands in for the client of an ordered subscription, by Google's documentation. A pull gets several messages of a key, and one such batch is
 * out at a time. If a message comes again, so do all later ones of its key, even those that were acknowledged. Google's servers for tests do
 * neither.
 */
export class OrderedSubscription {
  readonly #keys = new Map<string, Entry[]>();
  #deliveries = 0;
  /** How often several messages of a key were given back in one call. */
  batchesReturned = 0;

  get unacknowledged(): number {
    return [...this.#keys.values()].flat().filter(({ isAcknowledged }) => !isAcknowledged).length;
  }

  publish(key: string, ids: readonly string[]): void {
    this.#keys.set(
      key,
      ids.map((id) => ({ id, isAcknowledged: false, ackId: undefined })),
    );
  }

  /** Lets the deadlines of all messages that are out pass. */
  expire(): void {
    this.#giveBack(({ ackId }) => ackId !== undefined);
  }

  source(): Source {
    const subscriber = { name: "ordered", service: this.#service() } as unknown as Subscriber;
    const subscription = { enableMessageOrdering: true };
    const items = createItemReader(pubsubFormat(formats.header({ idHeader: "id", producer: "shop" })));
    let session: PubsubSession;
    return {
      name: "pubsub:ordered",
      async start(intake) {
        const parts = { subscriber, subscription, channel: "ordered", tenant: undefined, items, intake };
        session = new PubsubSession(parts);
        session.resume();
      },
      settle: (settlements) => session.settle(settlements),
      pause: () => session.pause(),
      resume: async () => session.resume(),
      stop: () => session.stop(),
      close: () => session.close(),
    };
  }

  #service(): object {
    const pull = ({ maxMessages }: { maxMessages: number }) => {
      const answer = sleep(10).then(() => [{ receivedMessages: this.#take(maxMessages) }]);
      return Object.assign(answer, { cancel: () => undefined });
    };
    return {
      innerApiCalls: { pull },
      acknowledge: async ({ ackIds }: { ackIds: string[] }) => {
        await sleep(5);
        for (const entry of [...this.#keys.values()].flat())
          if (ackIds.includes(entry.ackId!)) Object.assign(entry, { isAcknowledged: true, ackId: undefined });
      },
      modifyAckDeadline: async (request: { ackIds: string[]; ackDeadlineSeconds: number }) => {
        if (request.ackDeadlineSeconds > 0) return;
        const isReturned = ({ ackId }: Entry): boolean => request.ackIds.includes(ackId!);
        if ([...this.#keys.values()].some((line) => line.filter(isReturned).length > 1))
          this.batchesReturned++;
        this.#giveBack(isReturned);
      },
    };
  }

  #giveBack(isReturned: (entry: Entry) => boolean): void {
    for (const line of this.#keys.values()) {
      const first = line.findIndex(isReturned);
      if (first < 0) continue;
      for (const entry of line.slice(first))
        Object.assign(entry, { isAcknowledged: false, ackId: undefined });
    }
  }

  #take(most: number): Pulled[] {
    const pulled: Pulled[] = [];
    for (const [orderingKey, line] of this.#keys) {
      if (line.some(({ ackId }) => ackId !== undefined)) continue;
      const open = line.filter(({ isAcknowledged }) => !isAcknowledged);
      for (const entry of open.slice(0, most - pulled.length)) {
        const { id } = entry;
        entry.ackId = `${id}/${++this.#deliveries}`;
        pulled.push({ ackId: entry.ackId, message: { messageId: id, attributes: { id }, orderingKey } });
      }
    }
    return pulled;
  }
}
