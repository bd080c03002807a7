import { BreakerMemory, type Learner, type Lesson, type Unread } from "../queue/breaker-memory.ts";
import { transaction, type StoreCore } from "../store/connection.ts";
import { ownQueue } from "../store/effects/producers.ts";
import { liftStoredPause } from "../store/queue/breakers.ts";
import { within } from "../util/within.ts";
import { OperatorPause } from "./operator-pause.ts";
import type { AskedPause, Pause } from "./pause.ts";
import type { Recipient, Recipients } from "./recipients.ts";
import type { RelayContext } from "./relay-context.ts";

export interface PauseMemoryParts {
  readonly context: RelayContext;
  readonly destination: string;
  readonly pause: Pause;
  readonly asked: AskedPause;
  readonly recipients: Recipients;
}

export interface AskedLesson extends Lesson {
  readonly until: number;
}

/** The names of a destination's own rows. Its recipients have longer names. */
export const rowNames = { outage: "", asked: "asked" };
/** Failures that come within this time are saved together. */
const gatherMs = 100;
/** The relays of all schemas share one memory of the home schema. If that schema is locked, only one connection waits for it. */
const homes = new WeakMap<AskedPause, InSchema>();
const homeAnswerMs = 1_000;

/** What a relay knows of one schema. */
interface InSchema {
  readonly memory: BreakerMemory;
  readonly operator: OperatorPause;
}

/**
 * Keeps the pauses of one destination in PostgreSQL, for the next scheduled call, a restart, and other relays.
 *
 * A relay that sends successfully does not stop because another relay fails, which may have a wrong password. A new
 * relay first reads the stored pauses. If that fails for another reason than an outage, it warns, and sends without
 * them. With many schemas, a pause that the destination asked for is stored in the default schema. If reading that
 * schema fails or takes more than two seconds, the other schemas send without the pause.
 */
export class PauseMemory {
  readonly #parts: PauseMemoryParts;
  readonly #ofSchema: BreakerMemory;
  /** Has the pause that the destination asked for. With many schemas, that holds for all. */
  readonly #ofHome: BreakerMemory;
  /** The pauses that someone has decided: in the relay's schema, and in the home schema, where a pause holds for all. */
  readonly #operator: { readonly own: OperatorPause; readonly home: OperatorPause };
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: PauseMemoryParts) {
    const { context, destination, pause, recipients } = parts;
    const { store, home, log } = context;
    const asked = askedLearner(parts.asked);
    const memoryOf = (of: StoreCore, learnerOf: (name: string) => Learner | undefined): InSchema => {
      const operator = new OperatorPause(of, destination, log);
      const memory = new BreakerMemory({
        store: of,
        queue: ownQueue(destination, context.producer),
        log,
        learnerOf,
        trustsItselfMs: Infinity,
        freshMs: 1_000,
        onRead: (isPaused, askedAt) => operator.note(isPaused, askedAt),
      });
      return { memory, operator };
    };
    this.#parts = parts;
    const own = memoryOf(store, (name) => {
      if (name === rowNames.asked) return asked;
      return name === rowNames.outage ? pause : recipients.pauseOf(name);
    });
    const atHome =
      home === store
        ? own
        : (homes.get(parts.asked) ?? memoryOf(home, (name) => (name === rowNames.asked ? asked : undefined)));
    if (home !== store) homes.set(parts.asked, atHome);
    this.#ofSchema = own.memory;
    this.#ofHome = atHome.memory;
    this.#operator = { own: own.operator, home: atHome.operator };
  }

  /** Whether someone has paused the destination, by the last answers. */
  get isPausedByOperator(): boolean {
    return this.#operator.own.isOn || this.#operator.home.isOn;
  }

  /** Whether these answers are too old to send on them. */
  get isOutdated(): boolean {
    return this.#operator.own.isOutdated;
  }

  /** Asks again whether someone has paused the destination. The home schema is asked first, but its answer is not required. Never rejects. */
  async renew(): Promise<void> {
    const { own, home } = this.#operator;
    if (home !== own && home.isOutdated) await within(home.read(), homeAnswerMs);
    await own.read();
  }

  /**
   * Call it before each take. If it resolves with a reason, the pauses in the relay's schema are not known yet. A locked home schema
   * must not stop the others, so its answer is not required.
   */
  async refresh(): Promise<Unread | undefined> {
    await (this.#ofSchema.unread === undefined ? this.#ofSchema.refresh() : this.#ofSchema.recall());
    await this.#ofHome.refresh();
    // A resume must arrive even if the breakers cannot be read.
    for (const one of Object.values(this.#operator)) if (one.isOn && one.isOutdated) void one.read();
    return this.#ofSchema.unread;
  }

  /** The destination or a recipient has accepted or refused an effect. `repeat` tells its pause of that again. */
  answered(recipient: Recipient | undefined, repeat: () => void): void {
    this.#ofSchema.note(recipient?.rowName ?? rowNames.outage, "succeeded", repeat);
    this.#saveSoon();
  }

  /** A call has failed. `hasAsked`: the answer asked for a pause. */
  failed(recipient: Recipient | undefined, hasAsked: boolean, repeat: () => void): void {
    this.#ofSchema.note(recipient?.rowName ?? rowNames.outage, "failed", repeat);
    if (hasAsked && recipient === undefined) this.#ofHome.note(rowNames.asked, "failed", () => undefined);
    this.#saveSoon();
  }

  /** Someone has ended the pause in this relay's schema. Ends it in the home schema too. */
  async lift(): Promise<void> {
    const { context, destination } = this.#parts;
    if (this.#ofHome !== this.#ofSchema)
      await transaction(context.home, (connection) => liftStoredPause(connection, destination));
  }

  /** Call it after the last answer. Never rejects. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await Promise.all([...new Set([this.#ofSchema, this.#ofHome])].map((memory) => memory.flush()));
  }

  #saveSoon(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      for (const memory of new Set([this.#ofSchema, this.#ofHome])) void memory.sync();
    }, gatherMs).unref();
  }
}

/** The longest pause that any relay was asked for holds for all. */
const askedLearner = (asked: AskedPause): Learner => ({
  lesson: (now): AskedLesson => ({ until: asked.until - now }),
  learn({ until }: AskedLesson, { savedAt, isPaused }) {
    if (isPaused) asked.until = Math.max(asked.until, savedAt + until);
  },
  pausedForMs: (now) => Math.max(0, asked.until - now),
});
