import { printCheckpoint, type CheckpointStore, type FileMarks } from "./checkpoint.ts";
import type { Input } from "./input.ts";
import { errorToLog } from "../../message/error-text.ts";

/** How far a source has come. */
export interface Position {
  /** Everything before this byte is settled. */
  readonly settledTo: number;
  /** Everything before this byte was handed over. */
  readonly handedTo: number;
  /** See `Checkpoint`. */
  readonly openLine: number | undefined;
}

/** Saves how far a file was processed. */
export interface PositionKeeper {
  /**
   * Resolves when lines up to this byte may be handed over. The saved position must say so before, because after a crash it
   * tells the next run which lines may have been handed over. It is saved seconds ahead, so this rarely waits.
   */
  allow(to: number): Promise<void>;
  /** Starts saving if the last time was at least a second ago. */
  saveIfDue(): void;
  /** Saves the exact position for the last time. */
  finish(): Promise<void>;
}

export interface PositionKeeperOptions {
  readonly store: CheckpointStore;
  readonly key: string;
  readonly input: Input;
  readonly marks: FileMarks;
  readonly position: () => Position;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** Called when saving starts to fail. Reading continues. */
  readonly onFailure: (text: string) => void;
}

const intervalMs = 1_000;
const leastAheadBytes = 1024 * 1024;

export function createPositionKeeper(options: PositionKeeperOptions): PositionKeeper {
  const { store, key, input, marks, position, now, onFailure } = options;
  let limit = 0;
  let handedAtLastSave = position().handedTo;
  let lastSaveAt = now();
  let saving: Promise<void> | undefined;
  let failing = false;
  let finished = false;

  async function save(upTo: (position: Position) => number): Promise<void> {
    const at = position();
    const handedTo = upTo(at);
    // While it is being saved, either position may be the stored one.
    limit = Math.min(limit, handedTo);
    handedAtLastSave = at.handedTo;
    lastSaveAt = now();
    try {
      const { settledTo: offset, openLine } = at;
      await store.save(key, printCheckpoint({ offset, handedTo, openLine, ...(await marks.at(offset)) }));
      failing = false;
    } catch (error) {
      // Without a saved position, the next run only reads more lines again.
      if (!failing) onFailure(`The position in ${input.name} cannot be saved: ${errorToLog(error)}`);
      failing = true;
    }
    limit = handedTo;
  }

  const begin = (upTo: (position: Position) => number): Promise<void> =>
    (saving = save(upTo).finally(() => (saving = undefined)));

  const ahead = ({ handedTo }: Position): number =>
    handedTo + Math.max(leastAheadBytes, 2 * (handedTo - handedAtLastSave));

  return {
    async allow(to) {
      while (to > limit && !finished) {
        if (saving !== undefined) await saving;
        else await begin((at) => Math.max(to, ahead(at)));
      }
    },
    saveIfDue() {
      if (saving === undefined && !finished && now() - lastSaveAt >= intervalMs) void begin(ahead);
    },
    async finish() {
      finished = true;
      while (saving !== undefined) await saving;
      await begin((at) => at.handedTo);
    },
  };
}
