import { within } from "../../util/within.ts";
import type { Position } from "./kafka-client.ts";
import type { OwnedPartition } from "./owned-partition.ts";

export interface CommitterOptions {
  readonly intervalMs: number;
  readonly owned: () => Iterable<OwnedPartition>;
  readonly send: (positions: readonly Position[]) => Promise<void>;
  readonly refused: (error: unknown) => void;
}

// A client may hold a commit back until the group's coordinator answers. The next ones must not wait for that.
const answerTimeoutMs = 10_000;

export type Committer = ReturnType<typeof createCommitter>;

/** Commits the offsets of settled records. If a commit fails, more records are read again after a restart. */
export function createCommitter({ intervalMs, owned, send, refused }: CommitterOptions) {
  let timer: NodeJS.Timeout | undefined;
  let last: Promise<void> = Promise.resolve();
  let stopped = false;

  /** Sends one commit after another, so that an older offset does not arrive after a newer one. */
  function commit(partitions: Iterable<OwnedPartition>): Promise<void> {
    last = last.then(async () => {
      const due = [...partitions].filter((partition) => partition.state !== "gone" && isDue(partition));
      if (due.length === 0) return;
      const positions = due.map(({ topic, partition, log }) => ({
        topic,
        partition,
        offset: log.settledTo() as bigint,
      }));
      try {
        // If the process dies before the broker has it, these records are only read again.
        await answerTo(send(positions));
        due.forEach((partition, i) => (partition.committed = (positions[i] as Position).offset));
      } catch (error) {
        refused(error);
        if (!stopped) touch();
      }
    });
    return last;
  }

  async function answerTo(answer: Promise<void>): Promise<void> {
    if (await within(answer, answerTimeoutMs)) return;
    // It may still arrive, after a newer one. Then the broker has an old offset, so commit again.
    const unknown = (): void => {
      for (const partition of owned()) partition.committed = undefined;
      touch();
    };
    answer.then(unknown, unknown);
    throw new Error(`It did not answer within ${answerTimeoutMs} ms.`);
  }

  /** Records were settled. Commits within the interval. */
  function touch(): void {
    if (timer !== undefined || stopped) return;
    timer = setTimeout(() => {
      timer = undefined;
      void commit(owned());
    }, intervalMs);
  }

  return {
    touch,
    /** Commits these partitions now. Never rejects, and takes no longer than `timeoutMs`. */
    async flush(partitions: readonly OwnedPartition[], timeoutMs: number): Promise<void> {
      await within(commit(partitions), timeoutMs);
    },
    stop(): void {
      stopped = true;
      clearTimeout(timer);
    },
  };
}

const isDue = ({ log, committed }: OwnedPartition): boolean => {
  const settled = log.settledTo();
  return settled !== undefined && settled !== committed;
};
