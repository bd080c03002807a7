import type { RunningElsewhere } from "../store/workers/running.ts";
import { within } from "../util/within.ts";

/**
 * Why a batch must not run beside other work. One kill is what an ordinary deployment looks like, so a single note is no objection.
 *
 * - `suspect`: two workers have died while they ran one of its messages.
 * - `undecided`: two workers have noted one of its messages, and their leases do not tell yet whether both have died.
 */
export type Objection = "undecided" | "suspect";

type Write = (running: readonly string[], asked: readonly string[]) => Promise<readonly RunningElsewhere[]>;

const notesOfSuspect = 2;
/** After this, a batch runs without its note. A lock on the table `worker` or a silent database must not hold up lanes or a stop. */
const longestWaitMs = 2_000;

/**
 * Keeps a note in the database of the redelivered messages that this process is running.
 *
 * A process counts as dead only when its lease has run out. Until then, a poison message could kill each new process as fast as the
 * supervisor starts it, and every death would use up a delivery of all prefetched messages. The notes let the fourth process see that
 * before it runs the message.
 */
export class RunningNotes {
  readonly #write: Write;
  readonly #batches = new Set<readonly string[]>();
  /** The last write. It never rejects. */
  #written: Promise<readonly RunningElsewhere[]> = Promise.resolve([]);
  /** The digests that the next write asks about, until it begins. Lanes that start during a write share the next one. */
  #asked: string[] | undefined;
  /** Whether the database may still list a batch that has ended. */
  #isStale = false;
  /** Whether a batch has waited in vain since the last answer. Later batches then do not wait at all. */
  #isSlow = false;

  /** If a write fails, `onError` is called, and the messages run without a note. */
  constructor(write: Write, onError: (error: unknown) => void) {
    this.#write = (running, asked) =>
      write(running, asked)
        .catch((error: unknown) => {
          this.#isStale = true;
          onError(error);
          return [];
        })
        .finally(() => (this.#isSlow = false));
  }

  /** Notes the messages, and then calls `work` unless the notes of other workers speak against it. */
  async run<T>(digests: readonly string[], work: () => Promise<T>): Promise<T | Objection> {
    this.#batches.add(digests);
    const written = this.#writeNext(digests);
    const isAnswered = !this.#isSlow && (await within(written, longestWaitMs));
    if (!isAnswered) this.#isSlow = true;
    const others = isAnswered ? await written : [];
    const objection = objectionOf(others.filter(({ digest }) => digests.includes(digest)));
    try {
      return objection ?? (await work());
    } finally {
      this.#batches.delete(digests);
      this.#isStale = true;
      // Otherwise three processes that wait with the same message would each keep seeing the notes of the two others.
      if (objection !== undefined) void this.tidy();
    }
  }

  /** Removes the batches that have ended from the note. The next `run` does that too. */
  async tidy(): Promise<void> {
    await (this.#isStale ? this.#writeNext([]) : this.#written);
  }

  #writeNext(digests: readonly string[]): Promise<readonly RunningElsewhere[]> {
    if (this.#asked === undefined) {
      const asked: string[] = (this.#asked = []);
      this.#written = this.#written.then(() => {
        this.#asked = undefined;
        this.#isStale = false;
        return this.#write([...this.#batches].flat(), asked);
      });
    }
    this.#asked.push(...digests);
    return this.#written;
  }
}

function objectionOf(others: readonly RunningElsewhere[]): Objection | undefined {
  if (others.some(({ dead }) => dead >= notesOfSuspect)) return "suspect";
  return others.some(({ workers }) => workers >= notesOfSuspect) ? "undecided" : undefined;
}
