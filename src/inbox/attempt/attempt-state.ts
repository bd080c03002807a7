import type { BriefUse } from "../../store/drivers/brief-uses.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Claimed, Claiming } from "../claim/claiming.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Way } from "../sharing/sharing.ts";
import type { Lane } from "../worker/lanes.ts";
import type { KeyTurn } from "./key-turn.ts";
import type { KeyWait } from "./key-wait.ts";
import type { TransactionEnd } from "./transaction-end.ts";

/** What the steps of one attempt pass on. What is missing shows which step has failed. */
export interface AttemptState {
  readonly context: LaneContext;
  readonly way: Way;
  readonly lane: Lane | undefined;
  readonly claiming: Claiming;
  /** The messages that the attempt began with. */
  readonly given: Batch;
  /** Without the messages whose keys others have. */
  batch: Batch;
  /** False for several messages that may not share a transaction. Their claim only finds the duplicates. */
  readonly handles: boolean;
  /** Ends with the attempt. */
  turn: KeyTurn | undefined;
  wait: KeyWait | undefined;
  /** Whether the claim itself waits for the key, which saves a round trip. */
  waitsInClaim: boolean;
  readonly end: TransactionEnd;
  readonly briefUse: BriefUse | undefined;
  /** `Pace.conflicts` when it began. */
  readonly conflicts: number;
  tx: LaneTransaction | undefined;
  claimed: Claimed | undefined;
  missedWriteLock: Promise<unknown> | undefined;
}
