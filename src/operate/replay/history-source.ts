import type { CheckpointStore } from "../../brokers/files/checkpoint.ts";
import { HandedOver } from "../../brokers/handed-over.ts";
import { ignore } from "../../errors.ts";
import type { Intake, Source } from "../../inbox/source.ts";
import type { ReplaySource } from "./replay-source.ts";
import type { Received } from "../../message/message.ts";

/** Messages of the history, and the cursor up to which a later run may skip once they are settled. */
export interface HistoryPart {
  readonly messages: readonly Received[];
  readonly cursor?: string | undefined;
}

/** Reads what follows a cursor. */
export type ReadHistory = (after: string | undefined) => AsyncIterable<HistoryPart>;

const saveEveryMs = 1_000;

/** A source of messages from the history. A run that has not reached its end is continued behind its last settled part. */
export const historySource = (name: string, read: ReadHistory): ReplaySource => ({
  name,
  open: ({ checkpoints }) => sourceOfParts(name, read, checkpoints),
});

/** Delivers what `read` yields, and ends when all of it is settled. Without `checkpoints`, it always begins at the start. */
export function sourceOfParts(name: string, read: ReadHistory, checkpoints?: CheckpointStore): Source {
  let handedOver: HandedOver | undefined;
  /** The cursors of the parts that were handed over and are not saved, by the number of the message after each. */
  const marks: { readonly end: number; readonly cursor: string }[] = [];

  async function save(): Promise<void> {
    const open = marks.findIndex(({ end }) => end > (handedOver?.first() ?? Infinity));
    const done = marks.splice(0, open < 0 ? marks.length : open).at(-1);
    // Without the checkpoint, the next run only meets more duplicates.
    if (done !== undefined) await checkpoints?.save(name, done.cursor).catch(ignore);
  }

  async function deliverAll(after: string | undefined, intake: Intake, inHand: HandedOver): Promise<void> {
    let [place, savedAt] = [0, performance.now()];
    for await (const { messages, cursor } of read(after)) {
      if (inHand.stopped) return;
      const deliveries = messages.flatMap((one) =>
        inHand.add({ start: place++, bytes: one.bytes?.byteLength ?? 0 }, [one], false),
      );
      if (cursor !== undefined) marks.push({ end: place, cursor });
      if (deliveries.length > 0) await intake.deliver(deliveries);
      if (performance.now() - savedAt < saveEveryMs) continue;
      await save();
      savedAt = performance.now();
    }
    while (inHand.count > 0 && !inHand.stopped) await inHand.changed();
  }

  return {
    name,
    async start(intake) {
      handedOver = new HandedOver(intake);
      const after = await checkpoints?.load(name);
      // If this run dies early, the next one must not continue where an earlier one has ended.
      if (after === undefined) await checkpoints?.save(name, "");
      void handedOver.endAfter(deliverAll(after || undefined, intake, handedOver));
    },
    settle: async (settlements) => handedOver?.settle(settlements),
    stop: async () => handedOver?.stop(),
    close: save,
  };
}
