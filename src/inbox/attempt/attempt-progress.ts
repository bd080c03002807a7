import type { BriefUse } from "../../store/drivers/brief-uses.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Claimed, Claiming } from "../claim/claiming.ts";
import type { Known } from "../claim/known.ts";
import type { Work } from "../handlers/run-handlers.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Way } from "../sharing/sharing.ts";
import type { Lane } from "../worker/lanes.ts";
import type { Begun as Start } from "../worker/pace.ts";
import type { AttemptKeys } from "./attempt-keys.ts";
import type { KeyTurn } from "./key-turn.ts";
import type { KeyWait } from "./key-wait.ts";
import type { TransactionEnd } from "./transaction-end.ts";

/** What is known of an attempt before its first step. */
export interface Attempt {
  readonly context: LaneContext;
  readonly way: Way;
  readonly lane: Lane | undefined;
  /** Called right after the claim, so that a duplicate does not wait for a key or a handler. */
  readonly onKnown: (context: LaneContext, known: readonly Known[]) => void;
  readonly claiming: Claiming;
  /** The messages that the attempt began with. */
  readonly given: Batch;
  /** False for several messages that may not share a transaction. Their claim only finds the duplicates. */
  readonly handles: boolean;
  /** Missing if no message has a key. */
  readonly keys: AttemptKeys | undefined;
  readonly end: TransactionEnd;
  readonly briefUse: BriefUse | undefined;
  /** `Pace.conflicts` when it began. */
  readonly conflicts: number;
}

/** The attempt has no transaction yet. */
export interface Started {
  readonly step: "started";
  readonly batch: Batch;
}

/** The result of `begin`. */
export interface Begun {
  readonly step: "begun";
  readonly tx: LaneTransaction;
  /** The messages of the transaction. After `lockKeysFirst`, those whose keys others have are left out. */
  readonly batch: Batch;
  /** Whether the claim itself waits for the key, which saves a round trip. */
  readonly waitsInClaim: boolean;
}

/** The result of `claim`. */
export interface Claim {
  readonly step: "claimed";
  readonly tx: LaneTransaction;
  readonly batch: Batch;
  readonly claimed: Claimed;
  /** When the claim was sent, by `performance.now()`. */
  readonly sentAt: number;
  /** Set if the handlers' statements queue behind the write lock. Resolves with the error if they do not get that lock. */
  readonly missedWriteLock?: Promise<unknown>;
}

/** The result of an attempt's last finished step. After an error, it says what must be undone, and which messages are still open. */
export type Progress = Started | Begun | Claim;

/** An attempt that has ended with an error, and was rolled back. `work`: in a handler or in the commit. */
export type FailedAttempt = { readonly batch: Batch; readonly error: unknown } & (
  { readonly at: "begin" } | { readonly at: "claim" } | { readonly at: "work"; readonly begun: Start }
);

/** What has happened to the messages of an attempt. */
export interface Attempted {
  /** What the claim has found, if it was answered. */
  readonly claimed?: Claimed | undefined;
  /** Set if the transaction has committed. */
  readonly work?: Work;
  readonly failed?: FailedAttempt;
  /** The keys of a webhook that has failed. Whoever gets them must end the turn. */
  readonly keptTurn?: KeyTurn | undefined;
  /** The batches that have not had their try, or the wait for the key of this one. */
  readonly next: readonly Batch[] | KeyWait;
}
