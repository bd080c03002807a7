import { publish } from "../../observe/events.ts";
import type { Log } from "../../observe/log.ts";
import type { BacklogReport } from "../../store/sources/backlog.ts";
import type { ProgressReport } from "../../store/sources/progress.ts";
import { answerWithin } from "../../util/within.ts";
import { isStoreAway } from "../failure/classify-error.ts";
import type { BacklogPart, Source } from "../source.ts";
import { BacklogWatch, wholeQueue } from "./backlog-watch.ts";
import { lookEveryMs } from "./stall-watch.ts";

/** What a run has done with its deliveries. */
export interface DeliveryCounts {
  /** How many the source has handed over. */
  readonly taken: number;
  /** How many were acknowledged. */
  readonly acknowledged: number;
  /** The number of the oldest one without an outcome, counted from 1. `undefined` if all have theirs. */
  readonly oldestInHand: number | undefined;
}

/** Records how far a source has come. Ids grow older, and are deleted, only while sources make progress. */
export interface Progress {
  start(): void;
  /** A delivery goes back to its broker, so what should be settled by now is not. */
  retried(): void;
  /**
   * Stops reporting. `atItsEnd`: the source is exhausted, so cleanup no longer waits for it. Never rejects,
   * and may be called twice.
   */
  stop(atItsEnd: boolean): Promise<void>;
}

/** Stores what one worker reports about its source. */
export interface ProgressRecords {
  report(report: ProgressReport): Promise<void>;
  /** The worker no longer counts for its source. */
  leave(): Promise<void>;
  /** Stores what stands still at the broker. */
  reportBacklog(report: BacklogReport): Promise<void>;
  /** The worker cannot tell that any more. */
  withdrawBacklog(): Promise<void>;
  /** The source has ended. */
  end(): Promise<unknown>;
}

export interface ProgressParts {
  readonly consumer: string;
  readonly source: Pick<Source, "name" | "lag" | "backlog">;
  readonly records: ProgressRecords;
  readonly everyMs: number;
  /** The option of the run. */
  readonly stalledAfterMs?: number | undefined;
  /** Stores how far the source's logs are settled. */
  readonly noteLogs: () => Promise<void>;
  readonly counts: () => DeliveryCounts;
  /** Gets each answer about the lag, at least three times within `stalledAfterMs`. Resolves with whether the run is working. Never rejects. */
  readonly onLag?: (lag: number | undefined) => Promise<boolean>;
  readonly log: Log;
}

/** A moment, and how much must be settled until everything of that moment is. */
interface Mark {
  readonly at: number;
  readonly taken: number;
  readonly acknowledged: number;
}

const answerMs = 10_000;
// Enough for an hour. After that, new marks are set when the first ones are reached.
const maxMarks = 240;
/** The database counts a source as stopped after so many reports without progress. */
const patience = 4;

/** How many messages wait at the broker. Rejects if it does not answer. */
export const askLag = async (source: Pick<Source, "lag">): Promise<number | undefined> =>
  source.lag && answerWithin(source.lag(), answerMs, "how many messages wait");

/**
 * A source has come as far as the last moment from which everything is settled: as many deliveries were
 * acknowledged since as waited then, and none is in hand that was in hand then. For a source that cannot tell
 * its lag: everything it had handed over by then is settled, and it has had some time to begin.
 */
export function createProgress(parts: ProgressParts): Progress {
  const { consumer, source, records, everyMs, noteLogs, counts, log } = parts;
  const startedAt = performance.now();
  const watch = new BacklogWatch(parts.stalledAfterMs);
  let lastLag: number | undefined;
  let backlogReport: BacklogReport | undefined;
  let quickTimer: NodeJS.Timeout | undefined;
  let looking: Promise<void> | undefined;
  let marks: Mark[] = [];
  let reachedAt: number | undefined;
  let reportedReachedAt: number | undefined;
  let timer: NodeJS.Timeout | undefined;
  let first: NodeJS.Timeout | undefined;
  let reporting: Promise<void> | undefined;
  let reported = false;
  let isStopping = false;
  let stopped = false;

  async function lookAround(): Promise<"reached" | "unknown" | "no say"> {
    const at = performance.now();
    const before = counts();
    if (source.lag === undefined) {
      if (at - startedAt >= patience * everyMs) note({ at, taken: before.taken, acknowledged: 0 });
      return "reached";
    }
    let lag: number | undefined;
    try {
      lag = lastLag = await askLag(source);
    } catch {
      lastLag = undefined;
      return "unknown";
    }
    publish("lag", { consumer, source: source.name, messages: lag });
    if (lag === undefined) return "no say";
    // Messages acknowledged while the broker was asked may be counted twice. That only makes the mark later.
    const waits = lag === 0 ? 0 : counts().acknowledged + lag;
    note({ at, taken: before.taken, acknowledged: waits });
    if (lag === 0 && counts().oldestInHand === undefined) marks = [{ at, taken: 0, acknowledged: 0 }];
    return "reached";
  }

  function note(mark: Mark): void {
    if (marks.length < maxMarks) marks.push(mark);
  }

  function advance(): void {
    const { acknowledged, oldestInHand } = counts();
    const done = (mark: Mark): boolean =>
      acknowledged >= mark.acknowledged && (oldestInHand === undefined || oldestInHand > mark.taken);
    while (marks[0] !== undefined && done(marks[0])) reachedAt = marks.shift()!.at;
  }

  async function report(): Promise<void> {
    await noteLogs();
    const seen = await lookAround();
    if (seen === "no say") {
      if (reported) await records.leave();
      reported = false;
      marks = [];
      reachedAt = undefined;
      return;
    }
    advance();
    // The database subtracts the age from its own time. Without a margin, a report that travels longer than the last would look like progress.
    const marginMs = reachedAt === reportedReachedAt ? everyMs : 0;
    const behindMs = reachedAt === undefined ? undefined : performance.now() - reachedAt + marginMs;
    reported = true;
    await records.report({ behindMs, everyMs });
    reportedReachedAt = reachedAt;
  }

  async function askBacklog(): Promise<readonly BacklogPart[] | undefined> {
    if (source.backlog === undefined) return lastLag === undefined ? undefined : wholeQueue(lastLag);
    try {
      return await answerWithin(source.backlog(), answerMs, "what waits in each partition");
    } catch (error) {
      const text = `${source.name} does not tell what waits at the broker`;
      if (!isStopping) log.failed(`backlog ${source.name}`, text, error);
      return undefined;
    }
  }

  async function reportBacklog(): Promise<void> {
    if (isStopping) return;
    const isWorking = await parts.onLag?.(lastLag);
    const backlog = await askBacklog();
    if (backlog === undefined) return withdrawBacklog();
    backlogReport = watch.look(backlog, counts(), performance.now());
    if (isWorking !== undefined) backlogReport = { ...backlogReport, isWorking };
    await records.reportBacklog(backlogReport);
  }

  /** With a short `stalledAfterMs`, the other processes must learn between two reports whether this one is working. */
  async function lookQuickly(): Promise<void> {
    const isWorking = await parts.onLag?.(await askLag(source));
    if (isWorking === undefined || backlogReport === undefined || isWorking === backlogReport.isWorking)
      return;
    await records.reportBacklog((backlogReport = { ...backlogReport, isWorking }));
  }

  async function withdrawBacklog(): Promise<void> {
    if (backlogReport !== undefined) await records.withdrawBacklog();
    backlogReport = undefined;
  }

  const tick = (): void => {
    // A slow broker or database is asked once, not once an interval.
    reporting ??= report()
      .then(reportBacklog)
      .catch((error: unknown) => {
        // Without a report, ids are kept longer. Nothing is lost. If the database is away, the run logs that.
        if (isStoreAway(error)) return;
        log.failed("progress", `The progress of ${source.name} was not reported`, error);
      })
      .finally(() => (reporting = undefined));
  };

  return {
    start() {
      timer = setInterval(tick, everyMs).unref();
      // Soon, so that a source does not look abandoned after a restart.
      first = setTimeout(tick, everyMs / 15).unref();
      const quickMs = lookEveryMs(parts.stalledAfterMs);
      if (quickMs >= everyMs) return;
      quickTimer = setInterval(() => {
        // The next report says why this has failed.
        looking ??= lookQuickly()
          .catch(() => undefined)
          .finally(() => (looking = undefined));
      }, quickMs).unref();
    },
    retried: () => void (marks = []),
    async stop(atItsEnd) {
      isStopping = true;
      clearInterval(timer);
      clearTimeout(first);
      clearInterval(quickTimer);
      await Promise.all([reporting, looking]);
      if (!stopped) {
        if (source.lag !== undefined) publish("lag", { consumer, source: source.name, messages: undefined });
        await noteLogs().catch(() => undefined);
      }
      stopped = true;
      await withdrawBacklog().catch(() => undefined);
      if (!reported) return;
      reported = false;
      // If this fails, the database ignores the source after four intervals.
      await (atItsEnd ? records.end() : records.leave()).catch(() => undefined);
    },
  };
}
