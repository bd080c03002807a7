import { ignore } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Plain } from "../../store/sharing/review.ts";
import type { KeyOwners } from "../attempt/key-owners.ts";
import { waitForHandler } from "../handlers/wait-for-handler.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { InboxSettings } from "../options.ts";
import type { Pace } from "../worker/pace.ts";
import type { PoolShare } from "../worker/pool-share.ts";
import type { LanePlan } from "../worker/take-batch.ts";
import { HandlerProfile } from "./handler-profile.ts";

/** Whether the messages of a run have transactions of their own, and why. */
export interface TransactionsHealth {
  /** `shared`: messages that wait at the same time may share a transaction. */
  readonly mode: "own" | "shared";
  /** For people. The wording may change. */
  readonly reason: string;
}

/** How one transaction treats its messages. */
export interface Way {
  /** Whether more than one handler may run in it. If not, a claim of several messages only finds the duplicates. */
  readonly shared: boolean;
  /** The review on which sharing relies. `undefined` if the user has asked for it. */
  readonly plain: Plain | undefined;
}

/** A transaction in which one handler runs. */
export const ownWay: Way = { shared: false, plain: undefined };
const asked: Way = { shared: true, plain: undefined };

/** After so many duplicates in a row, or messages behind a parked key, more are likely, and one claim looks at many messages. */
const manyDuplicates = 8;

/**
 * Decides which messages share a transaction. A handler must give the result that it would give in a transaction of its own. So messages
 * share one only if the user asks for it, or if each of them only returns plain statements.
 */
export class Sharing {
  readonly #settings: InboxSettings;
  readonly #pace: Pace;
  readonly #keyOwners: KeyOwners;
  /** What is known about the statements of the handler. */
  readonly profile: HandlerProfile = new HandlerProfile();
  /** Calls of handlers that were abandoned, until they settle. */
  readonly #abandoned = new Map<Item, Promise<unknown>>();
  #duplicates = 0;

  constructor(settings: InboxSettings, pace: Pace, keyOwners: KeyOwners) {
    this.#settings = settings;
    this.#pace = pace;
    this.#keyOwners = keyOwners;
  }

  /** How lanes take messages now. */
  plan(share: PoolShare): LanePlan {
    const lanes = share.lanes();
    const locks = Math.floor(share.locks(lanes) / this.#keyOwners.count);
    const { shared, plain } = this.#way();
    if (shared) {
      const { batches, size, keysCollide: fewKeys } = this.#pace;
      // Any other handler could be waiting for the batch behind it.
      const inTurns = lanes > 1 && this.#pace.inTurns && plain !== undefined;
      const distinctKeys = typeof this.#settings.handler === "function" && this.profile.hasCallbacks;
      return { lanes, batches: inTurns ? 2 : batches, size, distinctKeys, fewKeys, locks, inTurns };
    }
    const size = this.#duplicates < manyDuplicates ? 1 : Math.min(this.#duplicates, this.#settings.maxBatch);
    return { lanes, batches: this.#settings.lanes, size, distinctKeys: false, locks, inTurns: false };
  }

  /** How to try a batch. `undefined`: its messages must not be tried together. */
  wayFor(batch: Batch): Way | undefined {
    if (batch.length === 1) return ownWay;
    const way = this.#way();
    if (way.shared) return way;
    return this.#duplicates < manyDuplicates ? undefined : ownWay;
  }

  /** Called when a handler has returned a promise in a transaction that it may not share. Its message runs again. */
  abandon(item: Item, call: PromiseLike<unknown>): void {
    const settled = Promise.resolve(call).catch(ignore);
    this.#abandoned.set(item, settled);
    void settled.then(() => this.#abandoned.delete(item));
  }

  /** Waits for abandoned calls of these messages, so that a handler never overlaps itself. Returns a promise only if there may be one. */
  abandonedCalls(context: LaneContext, batch: Batch): Promise<unknown> | undefined {
    if (this.#abandoned.size === 0) return undefined;
    const calls = batch.flatMap((item) => this.#abandoned.get(item) ?? []);
    for (const item of batch) this.#abandoned.delete(item);
    return waitForHandler(context, (over) => Promise.race([Promise.all(calls), over]));
  }

  /** Called after each claim of `size` messages, of which `fresh` need their handler. */
  claimed(size: number, fresh: number): void {
    this.#duplicates = fresh > 0 ? 0 : this.#duplicates + size;
  }

  /** Has the handler's statements reviewed if that is due, and returns a promise only then. Never rejects. */
  review({ store, name, settings }: LaneContext): Promise<void> | undefined {
    if (settings.transactions !== "auto") return undefined;
    const { profile } = this;
    if (!profile.needsReview || this.#decided() !== undefined) return undefined;
    return profile.reviewBy(async (texts) => {
      let tx: LaneTransaction | undefined;
      try {
        // In a transaction like the handler's, so that names mean the same.
        tx = await store.begin(name, settings.transaction);
        return await tx.review(texts);
      } catch (error) {
        return { reason: `the catalog could not be read: ${errorToLog(error)}` };
      } finally {
        await tx?.rollback();
      }
    });
  }

  health(): TransactionsHealth {
    const { plain, reason } = this.profile;
    return (
      this.#decided() ??
      (plain === undefined
        ? { mode: "own", reason }
        : { mode: "shared", reason: "the handler returns plain statements" })
    );
  }

  #way(): Way {
    const decided = this.#decided();
    if (decided !== undefined) return decided.mode === "own" ? ownWay : asked;
    const { plain } = this.profile;
    return plain === undefined ? ownWay : { shared: true, plain };
  }

  /** The choice, if it does not depend on the handler's statements. */
  #decided(): TransactionsHealth | undefined {
    const { transactions, maxBatch, orm, around, handler } = this.#settings;
    if (transactions === "own") return { mode: "own", reason: "the option transactions says so" };
    if (maxBatch === 1) return { mode: "own", reason: "maxBatch is 1" };
    if (this.#pace.contended) return { mode: "own", reason: "shared transactions met the locks of others" };
    if (transactions === "shared") return { mode: "shared", reason: "the option transactions says so" };
    if (typeof handler !== "function") return { mode: "shared", reason: "it is a batch handler" };
    if (orm !== undefined && orm.on === undefined)
      return { mode: "own", reason: "the ORM opens the transactions" };
    if (around !== undefined) return { mode: "own", reason: "the option around may use the transaction" };
    return undefined;
  }
}
