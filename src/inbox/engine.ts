import type { Message } from "../message/message.ts";
import type { Log } from "../observe/log.ts";
import type { Answers } from "./calls/answers.ts";
import type { CallLimits } from "./calls/begin-limit.ts";
import type { DryRun, DryRunOptions } from "./calls/dry-run.ts";
import type { JoinedResult } from "./calls/joined-result.ts";
import type { Given } from "./given.ts";
import type { Processed } from "../message/outcome.ts";
import type { RouteRequests } from "./report/route-requests.ts";
import type { DeclaredRoute } from "./routing/declared-route.ts";
import type { Run, RunOptions } from "./run/run.ts";
import type { Work, WorkOptions } from "./run/work.ts";
import type { Source } from "./source.ts";

/** Applies the messages of one route with that route's handler. Each method is a way in. `Route` documents those that users call. */
export interface RouteEngine {
  /** The consumer's name. */
  readonly consumer: string;
  readonly route: DeclaredRoute;
  readonly log: Log;
  /** The stored responses to messages that came as requests. */
  readonly answers: Answers;
  /** Counts the requests to the route's webhook. */
  readonly requests: RouteRequests;
  /** Applies a message. Never rejects because of a message or a handler. */
  process(message: Given, limits?: CallLimits): Promise<Processed>;
  /** `process` for many messages, several transactions at a time. The outcomes are in the order of the messages. */
  processBatch(messages: readonly Given[], limits?: CallLimits): Promise<Processed[]>;
  /** Claims a message inside the caller's transaction, and runs `work` in place of the handler. */
  processInTransaction<Result>(
    tx: unknown,
    message: Given,
    work: (message: Message) => Promise<Result> | Result,
  ): Promise<JoinedResult<Result>>;
  /**
   * Stores messages for a worker. Those of one key are handled in the order of the list. `source` is for messages that were stored
   * before, and keep the name that they had then.
   */
  accept(messages: readonly Given[], source?: string): Promise<Processed<never>[]>;
  /** Stores a message inside the caller's transaction. */
  acceptInTransaction(tx: unknown, message: Given): Promise<JoinedResult<never>>;
  /** Handles the messages of a source, and the route's stored messages, until the source ends or the run is stopped. */
  run(source: Source, options?: RunOptions): Run;
  /** Handles the route's stored messages until it is stopped. Any number of processes may do so at the same time. */
  work(options?: WorkOptions): Work;
  /** Runs the handler in a transaction that is always rolled back. */
  dryRun(message: Given, options?: DryRunOptions): Promise<DryRun>;
}
