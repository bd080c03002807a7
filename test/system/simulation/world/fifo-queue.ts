import { hash, randomUUID } from "node:crypto";
import type { Message } from "@aws-sdk/client-sqs";
import { groupBy } from "../check/group-by.ts";
import { now } from "../protocol.ts";

interface Queued {
  readonly id: string;
  readonly body: string;
  readonly group: string;
  readonly sentAt: number;
  receives: number;
  /** The receipt handle of its last delivery. */
  handle: string | undefined;
  visibleAt: number;
}

/**
 * A FIFO queue of SQS. One answer has as many messages of a group as fit, and the group gives no more while one of them is invisible.
 * The tests of the source use fauxqs, which hands out only one message of a group at a time.
 */
export class FifoQueue {
  #messages: Queued[] = [];

  get visible(): number {
    return this.#messages.filter(({ visibleAt }) => visibleAt <= now()).length;
  }

  send(body: string, group: string): void {
    const id = randomUUID();
    this.#messages.push({
      id,
      body,
      group,
      sentAt: Date.now(),
      receives: 0,
      handle: undefined,
      visibleAt: 0,
    });
  }

  receive(most: number, visibilitySeconds: number): Message[] {
    const at = now();
    const free = groupBy(this.#messages, ({ group }) => group).filter((group) =>
      group.every(({ visibleAt }) => visibleAt <= at),
    );
    return free
      .flat()
      .slice(0, most)
      .map((message) => {
        message.handle = randomUUID();
        message.visibleAt = at + 1_000 * visibilitySeconds;
        return {
          MessageId: message.id,
          ReceiptHandle: message.handle,
          Body: message.body,
          MD5OfBody: hash("md5", message.body),
          Attributes: {
            ApproximateReceiveCount: String(++message.receives),
            SentTimestamp: String(message.sentAt),
            MessageGroupId: message.group,
          },
        };
      });
  }

  /** An outdated handle deletes nothing, and is not refused. */
  delete(handle: string): true {
    this.#messages = this.#messages.filter((message) => message.handle !== handle);
    return true;
  }

  /** Returns false unless the message is in flight under this handle. */
  changeVisibility(handle: string, seconds: number): boolean {
    const message = this.#messages.find((one) => one.handle === handle && one.visibleAt > now());
    if (message !== undefined) message.visibleAt = now() + 1_000 * seconds;
    return message !== undefined;
  }
}
