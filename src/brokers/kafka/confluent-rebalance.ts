import type { Assignment, ClientEvents, TopicPartition } from "./kafka-client.ts";
import type { ConfluentPauses } from "./confluent-pauses.ts";
import {
  call,
  type ConfluentConsumer,
  type ConfluentError,
  type ConfluentPartition,
} from "./confluent-shapes.ts";
import type { Turns } from "./confluent-turns.ts";
import { errorToLog } from "../../message/error-text.ts";

export interface ConfluentRebalanceParts {
  readonly consumer: ConfluentConsumer;
  readonly events: ClientEvents;
  readonly turns: Turns;
  readonly pauses: ConfluentPauses;
  readonly closing: () => boolean;
}

// Codes of librdkafka.
const assignPartitions = -175;
const revokePartitions = -174;
const committedTimeoutMs = 5_000;
const committedTries = 3;

/** Answers the rebalances of librdkafka, one after another. */
export class ConfluentRebalance {
  readonly #parts: ConfluentRebalanceParts;
  #last: Promise<void> = Promise.resolve();

  constructor(parts: ConfluentRebalanceParts) {
    this.#parts = parts;
  }

  /** The callback `rebalance_cb`. librdkafka waits until the partitions are assigned or unassigned. */
  on(error: ConfluentError, partitions: readonly TopicPartition[]): void {
    const { consumer, events, turns, closing } = this.#parts;
    // The client can tell this only inside the callback. Asking it after it has disconnected crashes the process.
    const lost = !closing() && consumer.assignmentLost();
    const answer = async (): Promise<void> => {
      if (error.code === assignPartitions) return this.#assign(partitions);
      if (error.code === revokePartitions) return this.#revoke(partitions, lost);
      events.warn(`The group could not rebalance: ${errorToLog(error)}`, error);
      return turns.between(() => void consumer.unassign());
    };
    // While it disconnects, librdkafka blocks until this is answered, so do not wait for earlier ones.
    this.#last = (closing() ? answer() : this.#last.then(answer)).catch((error: unknown) => {
      if (!closing()) events.warn(`A rebalance failed: ${errorToLog(error)}`, error);
    });
  }

  /** Resolves when all rebalances so far were answered. */
  answered(): Promise<void> {
    return this.#last;
  }

  async #assign(partitions: readonly TopicPartition[]): Promise<void> {
    const { consumer, turns, pauses, closing } = this.#parts;
    const starts = closing() ? [] : await this.#startsOf(partitions);
    const given = starts.map(({ topic, partition, start }) =>
      start === undefined ? { topic, partition } : { topic, partition, offset: Number(start) },
    );
    await turns.between(() => {
      if (this.#isCooperative()) consumer.incrementalAssign(given);
      else consumer.assign(given);
      pauses.assigned(given);
    });
  }

  /** Asks the source where to start. Returns nothing if it must not read. */
  async #startsOf(partitions: readonly TopicPartition[]): Promise<readonly Assignment[]> {
    const { events } = this.#parts;
    const committed = await this.#committed(partitions);
    try {
      return await events.assigned(committed);
    } catch (error) {
      events.failed(error as Error);
      return [];
    }
  }

  async #committed(partitions: readonly TopicPartition[]): Promise<readonly Assignment[]> {
    const { consumer, events } = this.#parts;
    const asked = partitions.map(({ topic, partition }) => ({ topic, partition }));
    for (let tries = 1; ; tries++) {
      try {
        const found = await call<readonly ConfluentPartition[]>((done) =>
          consumer.committed(asked, committedTimeoutMs, done),
        );
        events.alive();
        return found.map(({ topic, partition, offset }) =>
          typeof offset === "number" && offset >= 0
            ? { topic, partition, start: BigInt(offset) }
            : { topic, partition, start: undefined, uncommitted: true },
        );
      } catch (error) {
        // The client then finds the offsets itself, and the first record shows where it started.
        if (tries === committedTries) return asked.map((partition) => ({ ...partition, start: undefined }));
        events.warn(`Committed offsets could not be read: ${errorToLog(error)}`, error);
      }
    }
  }

  async #revoke(partitions: readonly TopicPartition[], lost: boolean): Promise<void> {
    const { consumer, events, turns, pauses, closing } = this.#parts;
    if (lost) events.lost(partitions);
    else if (!closing()) await events.revoked(partitions);
    await turns.between(() => {
      if (!closing()) pauses.unassigning(partitions);
      if (this.#isCooperative()) consumer.incrementalUnassign(partitions);
      else consumer.unassign();
    });
  }

  #isCooperative(): boolean {
    return this.#parts.consumer.rebalanceProtocol() === "COOPERATIVE";
  }
}
