import { createLog, type Logger } from "../../src/observe/log.ts";
import { outboxCalls } from "../../src/outbox/outbox-calls.ts";
import type { Outbox } from "../../src/outbox/outbox.ts";
import type { Store } from "../../src/store/store.ts";

export interface TestOutboxOptions {
  readonly store: Store;
  readonly producer: string;
  readonly headers?: () => Readonly<Record<string, string>>;
  readonly logger?: Logger;
}

/** The calls of `consumer.outbox`, over a store of the test's own, and for any destination. */
export const testOutbox = ({ store, producer, headers, logger }: TestOutboxOptions): Outbox =>
  outboxCalls({
    producer,
    headers,
    log: createLog(logger),
    check: { destination: () => undefined, isRoute: () => false, body: (effect) => effect },
    calledBy: () => ({ consumer: producer }),
    place: (_tx, effects) => Promise.resolve([{ store, given: effects, effects }]),
  });
