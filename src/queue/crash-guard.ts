import { randomUUID } from "node:crypto";
import { ignore, InboxError } from "../errors.ts";
import { besidePool, type StoreCore } from "../store/connection.ts";
import { hasWaitedInVain } from "../store/drivers/pool-busy.ts";
import { decisionFinisher } from "../store/quarantine/finish-decisions.ts";
import {
  closeWorker,
  forgetOldWorkers,
  heartbeat,
  leasedProcesses,
  type HealthNote,
  type InTransaction,
} from "../store/workers/heartbeat.ts";
import { noteRunning } from "../store/workers/running.ts";
import {
  clearSuspects,
  findSuspects,
  markSuspects,
  type SuspectHistories,
} from "../store/workers/suspects.ts";
import { hasEnded } from "../util/process-name.ts";
import { createGate } from "./gate.ts";
import { RunningNotes } from "./running-notes.ts";

export type Aside = <T>(wait: () => Promise<T>) => Promise<T>;

/** How to process messages or effects that a worker had in hand when it died. One of them may be the reason. */
export interface SuspectHandling<Suspect> {
  /** Processes a group. Resolves with those that are settled. `aside`: waits for something, and lets other work run meanwhile. */
  run(
    group: readonly Suspect[],
    aside: Aside,
    unmark: (done: Suspect) => Promise<void>,
  ): Promise<readonly Suspect[]>;
  /** Called in place of `run` if processes died too often while they ran this one alone. Resolves with whether it is settled. */
  crashed(suspect: Suspect, error: InboxError, deaths: number): Promise<boolean>;
  /** Called in place of `run` if another process may be running this one. */
  busy(suspect: Suspect): void;
}

interface Identified {
  readonly digest: string;
}

/** When a process died, by the database's clock, in milliseconds. */
export interface Death {
  /** Since 1970. */
  readonly at: number;
  readonly agoMs: number;
}

/** The most suspects that run in a group. */
export const largestGroup = 20;

/** Senders repeat a webhook for the first time within about an hour. */
const recentMs = 7_200_000;

export interface CrashGuardParts {
  readonly store: StoreCore;
  /** The queue that this process works for. */
  readonly queue: string;
  /** How long the process may be silent before others take it for dead, in milliseconds. */
  readonly leaseMs: number;
  /** How often a suspect may end its process. */
  readonly maxCrashes: number;
  /** Returns what each heartbeat records about the consumer's health. */
  readonly health?: (() => Promise<HealthNote | undefined>) | undefined;
  /** Runs each heartbeat. Default: in a transaction of its own. */
  readonly inTransaction?: InTransaction | undefined;
  /**
   * Called if the process could not update its own row. Others may then take it for dead, which loses nothing.
   * `consumer-retired`: another consumer took over.
   */
  readonly onError: (error: unknown) => void;
}

/**
 * Finds the message or effect that ends its process. While nothing dies or is redelivered, this costs one heartbeat every few seconds.
 *
 * Most processes die for another reason, such as a deployment. So after a death, the messages that the dead process had in hand
 * run as fast as others, and the next heartbeat says that such messages are running. If a process dies with them as well, they
 * run in groups while nothing else runs, each group behind a committed mark. If a process dies again, the messages of its mark
 * run alone. Only a death with a single message counts against that message.
 */
export class CrashGuard {
  /** Names this process. */
  readonly workerId = randomUUID();
  /** Everything that this process runs goes through here, so that suspects can run while nothing else runs. */
  readonly gate = createGate();
  /** Finds suspects before any lease has run out. */
  readonly notes: RunningNotes;
  readonly #parts: CrashGuardParts;
  #decisions: ReturnType<typeof decisionFinisher>;
  #death: Death | undefined;
  #deathWithSuspects: Death | undefined;
  /** When this process has found that it replaces one whose lease had not run out yet. */
  #replacedAt = -Infinity;
  /** How many batches of `runTogether` are running. */
  #together = 0;
  /** Whether it is committed that this process runs suspects. */
  #careful = false;
  #timer: NodeJS.Timeout | undefined;
  #beating: Promise<void> = Promise.resolve();

  constructor(parts: CrashGuardParts) {
    this.#parts = parts;
    this.#decisions = decisionFinisher(parts.store, parts.onError);
    const own = { workerId: this.workerId, queue: parts.queue };
    this.notes = new RunningNotes(
      (digests, asked) => noteRunning(parts.store, { ...own, digests }, asked),
      parts.onError,
    );
  }

  /** Whether another process of the queue died in the last week. Its messages may take hours to return, or wait for a daily schedule. */
  get othersDied(): boolean {
    return this.#death !== undefined;
  }

  /** Whether one died in the last two hours. A supervisor may restart a process many times before the first lease runs out. */
  get hasRecentDeath(): boolean {
    return Math.min(this.#death?.agoMs ?? Infinity, performance.now() - this.#replacedAt) < recentMs;
  }

  /** The last of these deaths. */
  get death(): Death | undefined {
    return this.#death;
  }

  /** The last death of a process that ran messages that yet another process had in hand when it died. */
  get deathWithSuspects(): Death | undefined {
    return this.#deathWithSuspects;
  }

  /** Registers the process. Rejects if the database is away, or the consumer is retired. */
  async start(): Promise<void> {
    const { store, queue, leaseMs, onError } = this.#parts;
    await forgetOldWorkers(store);
    if ((await leasedProcesses(store, queue)).some(hasEnded)) this.#replacedAt = performance.now();
    await this.#beat();
    this.#timer = setInterval(() => void this.#beatNext().catch(onError), leaseMs / 3).unref();
  }

  /** Runs suspects beside everything else. Rejects if that cannot be committed before, and runs nothing then. */
  async runTogether<T>(work: () => Promise<T>): Promise<T> {
    this.#together++;
    try {
      if (!this.#careful) await this.#beatNext();
      return await this.gate.together(work);
    } finally {
      this.#together--;
    }
  }

  /**
   * Runs the first group of suspects while nothing else runs in this process. Resolves with the others. Rejects if the mark
   * cannot be written, and runs nothing then.
   */
  run<Suspect extends Identified>(
    suspects: readonly Suspect[],
    handling: SuspectHandling<Suspect>,
  ): Promise<readonly Suspect[]> {
    return this.gate.alone(async () => {
      const known = await findSuspects(this.#parts.store, this.workerId, digestsOf(suspects));
      const size = firstGroup(suspects, known);
      await this.#runMarked(suspects.slice(0, size), handling);
      return suspects.slice(size);
    });
  }

  /** Unregisters the process, so that it does not count as dead. It may start again. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.#beating;
    await this.#decisions.stop();
    this.#decisions = decisionFinisher(this.#parts.store, this.#parts.onError);
    const closed = closeWorker(this.#parts.store, this.workerId).catch(this.#parts.onError);
    await Promise.all([closed, this.notes.tidy()]);
  }

  #beatNext(): Promise<void> {
    const beat = this.#beating.then(() => this.#beat());
    this.#beating = beat.catch(ignore);
    return beat;
  }

  async #beat(): Promise<void> {
    const { store, queue, leaseMs, inTransaction } = this.#parts;
    const health = this.#parts.health && (await this.#parts.health());
    const careful = this.#together > 0;
    // A batch that begins while this is on its way needs a heartbeat of its own.
    if (!careful) this.#careful = false;
    const beat = { workerId: this.workerId, queue, leaseMs, careful, health };
    const { now, diedAt, diedWithSuspectsAt, hasDecisions } = await heartbeat(
      store,
      beat,
      inTransaction,
    ).catch((error: unknown) => {
      if (store.driver.beside === undefined || !hasWaitedInVain(error)) throw error;
      // A process whose pool is full is still alive.
      const beside = besidePool(store);
      return heartbeat(beside.store, beat).finally(beside.close);
    });
    this.#careful = careful;
    this.#death = deathAt(diedAt, now);
    this.#deathWithSuspects = deathAt(diedWithSuspectsAt, now);
    if (hasDecisions) this.#decisions.run();
    void this.notes.tidy();
  }

  async #runMarked<Suspect extends Identified>(
    group: readonly Suspect[],
    { run, crashed, busy }: SuspectHandling<Suspect>,
  ): Promise<void> {
    const { store, queue, maxCrashes, onError } = this.#parts;
    const mark = { workerId: this.workerId, queue, digests: digestsOf(group), groupSize: group.length };
    await markSuspects(store, mark);
    // After the mark, so that of two workers with the same message at least one sees the other.
    const known = await findSuspects(store, this.workerId, mark.digests);
    const aside: Aside = async (wait) => {
      // If the process dies meanwhile, none of these is the reason.
      await clearSuspects(store, this.workerId, []).catch(onError);
      try {
        return await this.gate.aside(wait, true);
      } finally {
        await markSuspects(store, mark).catch(onError);
      }
    };
    const unmark = async ({ digest }: Suspect): Promise<void> => {
      mark.digests = mark.digests.filter((other) => other !== digest);
      await markSuspects(store, mark).catch(onError);
    };
    const free: Suspect[] = [];
    const settled: Suspect[] = [];
    for (const suspect of group) {
      const { running = 0, crashes = 0 } = known.get(suspect.digest) ?? {};
      if (running > 0) busy(suspect);
      else if (crashes < maxCrashes) free.push(suspect);
      else {
        const text = `The process died ${crashes} times while it ran this.`;
        // After a lost lease it stays in its queue. Without the marks, it would end as many processes again.
        if (await crashed(suspect, new InboxError("crashed", text), crashes)) settled.push(suspect);
      }
    }
    // If the process dies in here, the mark remains for the next one to find.
    if (free.length > 0) settled.push(...(await run(free, aside, unmark)));
    // A mark that remains would count as a crash if this process died later. Without marks of others, only its own must go.
    await clearSuspects(store, this.workerId, known.size === 0 ? [] : digestsOf(settled)).catch(onError);
  }
}

const deathAt = (at: number | undefined, now: number): Death | undefined =>
  at === undefined ? undefined : { at, agoMs: now - at };

const digestsOf = (suspects: readonly Identified[]): readonly string[] =>
  suspects.map(({ digest }) => digest);

/** How many of the suspects may run together, counted from the first. */
function firstGroup(suspects: readonly Identified[], known: SuspectHistories): number {
  // What was marked when a process died runs alone.
  const marked = suspects.findIndex(({ digest }) => known.has(digest));
  return marked < 0 ? Math.min(suspects.length, largestGroup) : Math.min(Math.max(marked, 1), largestGroup);
}
