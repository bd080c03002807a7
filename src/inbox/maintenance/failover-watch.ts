import { lostMessages } from "../../doctor/lost-messages.ts";
import { publish } from "../../observe/events.ts";
import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { isStoreAway } from "../../store/outage.ts";
import { reportUse, type LostTime, type UseAnswer } from "../../store/retention/report-use.ts";

/** Reports that a consumer is in use, and learns from the answer whether a failover or a restore has lost messages of a queue. */
export class FailoverWatch {
  /** Some messages come from queues or callers, which do not deliver them again once they are acknowledged. */
  fromQueue = false;
  readonly #store: StoreCore;
  readonly #consumer: string;
  readonly #log: Log;
  #last: UseAnswer | undefined;

  constructor(store: StoreCore, consumer: string, log: Log) {
    this.#store = store;
    this.#consumer = consumer;
    this.#log = log;
  }

  /** When messages were applied that may be lost, until someone has dealt with it. */
  get lost(): LostTime | undefined {
    return this.#last?.lost;
  }

  /** Whether the last answer came from Citus. */
  get onCitus(): boolean {
    return this.#last?.citus === true;
  }

  /** Resolves with whether it succeeded. Until a report succeeds, ids are kept longer. */
  async report(retentionMs: number): Promise<boolean> {
    try {
      const use = { retentionMs, fromQueue: this.fromQueue, last: this.#last };
      const answer = await reportUse(this.#store, this.#consumer, use);
      const { lost } = answer;
      const isNew = lost?.from !== this.lost?.from || lost?.to !== this.lost?.to;
      this.#last = answer;
      if (lost !== undefined && isNew) this.#tellLost(lost);
      this.#tellCopied(answer);
      return true;
    } catch (error) {
      // The run or the caller tells of an outage.
      if (isStoreAway(error)) return false;
      const text = `The use of consumer ${JSON.stringify(this.#consumer)} was not recorded`;
      this.#log.failed("use", text, error);
      return false;
    }
  }

  #tellLost(lost: LostTime): void {
    const consumer = this.#consumer;
    const { problem, why, commands: [command = ""] = [] } = lostMessages([{ consumer, lost }])!;
    this.#log.error(`${problem} ${why} "inbox doctor" tells what to do. It begins with: ${command}`);
    publish("lost", { consumer, from: new Date(lost.from), to: new Date(lost.to) });
  }

  #tellCopied({ copiedAt }: UseAnswer): void {
    if (copiedAt === undefined) return;
    this.#log.warn(
      `The inbox's tables were restored or moved. They last saw consumer ${JSON.stringify(this.#consumer)} at ` +
        `${new Date(copiedAt).toISOString()}. If it took messages after the copy was made, send those again: see docs/operations/failover.md.`,
    );
  }
}
