import { hasCode, ignore, InboxError } from "../../errors.ts";
import { connectionOver, type StoreFacts } from "../connection.ts";
import { userTransaction } from "../drivers/user-transaction.ts";
import { acceptStatement } from "../queue/accept.ts";
import { findParked, storeBehind } from "../queue/parked.ts";
import type { StoredMessage } from "../queue/stored-message.ts";
import type { Statement } from "../statement.ts";
import type { ConsumerName } from "../store.ts";
import {
  claimedFrom,
  claimStatement,
  forgetApplied,
  unclaimStatement,
  type NotNew,
  type Claimed,
} from "../ledger/claim.ts";
import { lockEntities, moveEntities } from "../ledger/entities.ts";
import { findKnown } from "../ledger/find-known.ts";
import type { ClaimTransaction } from "./lane-transaction.ts";
import { aborted, openTransaction, startInSeconds, twoTransactions } from "./check-transaction.ts";
import { returnRoleSql, roleColumn, roleIn, takeRoleSql } from "./own-role.ts";
import { findResults, keepResults } from "../ledger/results.ts";
import { readPauseIn, type PauseSeen } from "../queue/pauses.ts";

/** What is needed to join a transaction. */
export interface JoinRequest {
  /** What the user gave. */
  readonly tx: unknown;
  /** The function that it was given to, for errors. */
  readonly caller: string;
  readonly claimLockTimeoutMs: number;
}

/** A transaction that someone else opened and will end. */
export interface JoinedTransaction extends ClaimTransaction {
  /** Throws `not-a-transaction` unless a transaction is open and healthy. */
  prove(): Promise<void>;
  /** Call it before the caller's work, which may change the role. Results, versions and the history are then stored in the present one. */
  rememberRole(): Promise<void>;
  /** Resolves with those of the digests that are in the ledger. */
  findKnown(digests: readonly string[]): Promise<ReadonlySet<string>>;
  /** Whether someone has paused the consumer in a schema. */
  isPaused(schema: string): Promise<PauseSeen>;
  /** Stores messages, no two with the same digest. Resolves with those that were not new. */
  accept(messages: readonly StoredMessage[]): Promise<readonly NotNew[]>;
}

/**
 * The claim inside a transaction that someone else opened. That it is one is proved, not believed: two statements have the
 * same transaction_timestamp() only inside one transaction. So a pool, a client outside a transaction, or one that has rolled
 * back meanwhile, is refused before anything is written.
 */
export function joinedTransaction(
  store: StoreFacts,
  name: ConsumerName,
  { tx: given, caller, claimLockTimeoutMs }: JoinRequest,
): JoinedTransaction {
  const tx = userTransaction(given, caller);
  const own = connectionOver(store, (text, values) => tx.query(text, values));
  /** The role before the caller's work. */
  let role: string | undefined;
  let proof: string | undefined;
  const currentRole = async (): Promise<string | undefined> =>
    roleIn((await tx.query(`select ${roleColumn}`)).rows);

  /** Runs a select without `from`, which does nothing and returns no row in another transaction. */
  const ifStillOpen = ({ text, values = [] }: Statement) =>
    tx.query(`${text} where ${startInSeconds} = $${values.length + 1}::text`, [...values, proof]);

  async function checkProof(): Promise<void> {
    if (proof !== (await openTransaction(tx, caller, startInSeconds))) throw twoTransactions(caller);
  }

  /** Writes to the inbox's tables after the caller's work, and leaves the role as the work has set it. */
  async function inOwnRole<T>(write: () => Promise<T>): Promise<T> {
    if (role === undefined || role === (await currentRole())) return write();
    await tx.query(takeRoleSql, [role]);
    const written = await write().catch(async (error: unknown) => {
      // Not every error aborts the transaction.
      await tx.query(returnRoleSql).catch(ignore);
      throw error;
    });
    await tx.query(returnRoleSql);
    return written;
  }

  async function first(statement: Statement): Promise<Claimed> {
    try {
      const { rows } = await ifStillOpen(statement);
      if (rows.length === 0) await checkProof();
      role = roleIn(rows);
      return claimedFrom(statement, rows);
    } catch (error) {
      // A driver may hear of the abort only after it has handed out the error that caused it.
      if (hasCode(error, "25P02")) throw aborted(caller);
      throw error;
    }
  }

  return {
    async prove() {
      proof = await openTransaction(tx, caller, startInSeconds);
      // A route without ids makes no claim before the work.
      if (tx.status?.() !== "open") await checkProof();
    },
    async rememberRole() {
      role ??= await currentRole();
    },
    isPaused: (schema) =>
      readPauseIn(
        connectionOver({ ...store, schema }, (text, values) => tx.query(text, values)),
        { consumer: name.consumer, routes: store.routes },
      ).catch((error: unknown) => {
        throw hasCode(error, "25P02") ? aborted(caller) : error;
      }),
    claim: (claims) => first(claimStatement(store.schema, name, { claimLockTimeoutMs }, claims)),
    accept: async (messages) =>
      (await first(await acceptStatement(store, name, claimLockTimeoutMs, messages))).notNew,
    // The caller says how long its work may wait for locks.
    claimNothing: ignore,
    async unclaim(claims) {
      const { text, values } = unclaimStatement(store.schema, claims);
      await tx.query(text, values);
    },
    findKnown: (digests) => findKnown(own, digests),
    forgetApplied: (messages) => forgetApplied(own, messages),
    lockEntities: (entities) => lockEntities(own, name.consumer, claimLockTimeoutMs, entities),
    async moveEntities(moves) {
      const moved = await inOwnRole(() => moveEntities(own, name.consumer, moves, proof));
      if (moved.length < moves.length) throw new InboxError("busy", overtaken);
    },
    keepResults: (results) => inOwnRole(() => keepResults(own, name.consumer, results)),
    keepHistory: (statement) =>
      inOwnRole(async () => ({ ...(await ifStillOpen(statement)), command: "SELECT" })),
    findResults: (digests) => findResults(own, name.consumer, digests),
    parked: (messages) => findParked(own, name.consumer, messages),
    storeBehind: (messages) => storeBehind(own, name, "claims", messages),
  };
}

// The lock on an entity does not keep two calls in one transaction apart.
const overtaken =
  "The transaction has ended, or another call in it has applied the same or a newer version in the meantime. Roll back, and await each " +
  "call before the next.";
