import type { Contender, RunOptions } from "../contenders/contender.ts";
import { textbook } from "../contenders/by-hand.ts";
import { inboxContenders } from "../contenders/inbox.ts";
import { withDelay, withLedger, withProcesses, type Prepare } from "./conditions.ts";

/** What is measured against what, and how it is drawn. */
export interface Curve {
  /** The name of its files. */
  readonly name: string;
  readonly title: string;
  readonly x: string;
  readonly values: readonly number[];
  /** Whether the values are further apart the larger they are. */
  readonly logarithmic?: boolean;
  readonly lines: readonly Contender[];
  /** How long each point is measured. Default: 1,000. */
  readonly ms?: number;
  /** What is drawn. Default: messages a second. */
  readonly y?: "p99Ms";
  /** How a value changes the run. */
  readonly options?: (value: number) => Partial<RunOptions>;
  /** The same, if something must be there for it. */
  readonly prepare?: Prepare;
}

const named = (name: string, as: string): Contender => ({
  ...inboxContenders.find((contender) => contender.name === name)!,
  name: as,
});

const byHand: Contender = { ...textbook, name: "transaction by hand" };
const tx = named("tx", "inbox, handler awaits tx");
const statements = named("statements", "inbox, returned statements");

export const curves: readonly Curve[] = [
  {
    name: "batch-size",
    title: "Messages in one transaction",
    x: "most messages in a transaction (maxBatch)",
    values: [1, 5, 20, 100, 500],
    logarithmic: true,
    lines: [byHand, tx, statements],
    options: (maxBatch) => ({ maxBatch }),
  },
  {
    name: "handler-time",
    title: "Handlers that wait for something else",
    x: "wait in each handler, ms",
    values: [0, 1, 5, 10, 20, 50],
    lines: [byHand, tx],
    options: (handlerMs) => ({ handlerMs }),
  },
  {
    name: "network",
    title: "A database that is further away",
    x: "time to the database and back, ms",
    values: [0, 2, 4, 10],
    lines: [byHand, tx, statements],
    prepare: withDelay,
  },
  {
    name: "duplicates",
    title: "Messages that were delivered before",
    x: "duplicates among the deliveries, %",
    values: [0, 10, 25, 50, 75, 90],
    lines: [byHand, tx, statements],
    options: (percent) => ({ duplicates: percent / 100 }),
  },
  {
    name: "ledger",
    title: "Ids that are kept",
    x: "million ids in the ledger",
    values: [1, 5, 20, 50],
    lines: [tx, statements],
    ms: 4_000,
    prepare: withLedger,
  },
  {
    name: "processes",
    title: "Consumer processes on two cores",
    x: "processes",
    values: [1, 2, 3, 4],
    lines: [byHand, tx, statements],
    prepare: withProcesses,
  },
  {
    name: "latency",
    title: "Time until a message is acknowledged",
    x: "messages that arrive in a second",
    values: [250, 500, 1_000, 2_000, 4_000, 8_000, 16_000],
    logarithmic: true,
    lines: [byHand, tx, statements],
    ms: 3_000,
    y: "p99Ms",
    options: (perSecond) => ({ perSecond }),
  },
];
