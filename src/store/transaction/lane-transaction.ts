import { hasCode, ignore, InboxError } from "../../errors.ts";
import { hexArray, textArray } from "../array.ts";
import { connectionOver, type StoreCore } from "../connection.ts";
import type { DriverConnection } from "../drivers/driver.ts";
import { sessionColumn, sessionIn, signalSession, type SessionProof } from "../drivers/server-activity.ts";
import { bundleStatement } from "../effects/bundle.ts";
import type { AskedEffect, NewEffect } from "../effects/effect.ts";
import { markAsDeclared } from "../effects/mark-as-declared.ts";
import { noteCommitted, noteRequests } from "../effects/requests.ts";
import { conflictIn, sendStatement } from "../effects/send.ts";
import { inSchema } from "../in-schema.ts";
import {
  followedFrom,
  followStatement,
  moveStatement,
  type FollowedLog,
  type LogMove,
  type FollowRow,
} from "../logs/follow.ts";
import type { LogPosition } from "../logs/log-position.ts";
import { finishStatement, goneFrom, holdStatement } from "../queue/hold.ts";
import { findParked, storeBehind } from "../queue/parked.ts";
import { tryReadPauseIn, type PauseSeen } from "../queue/pauses.ts";
import type { InHand, StoredMessage } from "../queue/stored-message.ts";
import { copiesColumn, copiesIn, holdCopies, type HeldCopy } from "../queue/webhook-copies.ts";
import { linesIn, withLineColumn, type LineQuestion, type Lines } from "../queue/webhook-lines.ts";
import { reviewStatements, stillPlain, type Plain, type Review } from "../sharing/review.ts";
import type { QueryResult, Statement } from "../statement.ts";
import type { ConsumerName } from "../store.ts";
import type { Chain } from "./chain.ts";
import {
  claimedFrom,
  claimStatement,
  forgetApplied,
  unclaimStatement,
  type Claim,
  type Claimed,
} from "../ledger/claim.ts";
import { lockEntities, moveEntities, type Entity } from "../ledger/entities.ts";
import {
  allLocksColumn,
  heldIn,
  KeyHeld,
  keyColumn,
  keysColumn,
  lockedIn,
  waitForKey,
  type KeyAnswer,
} from "./key-locks.ts";
import { changeLockTimeoutSql, lockWithin, restoreLockTimeoutSql } from "./lock-waits.ts";
import { InboxStatement, roleColumn, roleIn, sendInRole } from "./own-role.ts";
import { stopStatement } from "./stop-statement.ts";
import { findResults, keepResults, type KeptResult } from "../ledger/results.ts";

export type IsolationLevel = "read committed" | "repeatable read" | "serializable";

export interface BeginOptions {
  readonly isolation: IsolationLevel;
  /** How long a claim may wait for another transaction's claim of the same message, in milliseconds. */
  readonly claimLockTimeoutMs: number;
  /** How long a handler's statement may wait for a lock, in milliseconds. `undefined`: as long as the session allows. */
  readonly workLockTimeoutMs: number | undefined;
  readonly connectTimeoutMs: number;
  /** The locks that its handlers need. It takes those of a single key at its start, if they are free. Several keys need `tryKeys`. */
  readonly keys?: readonly string[] | undefined;
  /** Travels in the first statement. See `webhooksAhead`. */
  readonly line?: LineQuestion | undefined;
  /** Asked once there is a connection. If it returns false, the connection goes back unused, and `begin` rejects. */
  readonly isWanted?: (() => boolean) | undefined;
  /** Ends the wait for a lane. */
  readonly signal?: AbortSignal | undefined;
  /** Where the transactions of a lane get their connections. Default: from the pool. */
  readonly chain?: Chain | undefined;
  /** Whether several messages share the transaction. See `HandlerFormat`. */
  readonly shared?: boolean | undefined;
  /** See `HandlerFormat`. */
  readonly hasWebhook?: boolean | undefined;
}

/**
 * A transaction that the inbox opened: claim, work, commit. It begins with `claim`, `claimNothing`, `hold` or `followLogs`,
 * because the first statement takes the snapshot. After `commit` or `rollback` it is over.
 */
export interface LaneTransaction {
  /** Inserts ids into the ledger, no two with the same digest. Resolves with those that were there already. */
  claim(claims: readonly Claim[]): Promise<Claimed>;
  /** Lets the claim of a single new message wait up to `waitMs` for its key. */
  waitInClaim(waitMs: number): void;
  /** Begins the work without a claim. */
  claimNothing(): void;
  /** Must be awaited before a handler runs: it resolves when the server has begun the transaction. */
  begun(): Promise<unknown> | undefined;
  /** The answer to `BeginOptions.line`: see `linesIn`. Ask after `begun`. */
  webhooksAhead(): Lines | undefined;
  /** Locks the keys that are free, before the claim. Resolves with the others: no handler of theirs may run. */
  tryKeys(): Promise<ReadonlySet<string>>;
  /** Whether it has the locks that it needs. Ask after `begun`. */
  hasKeys(): boolean;
  /** Waits up to `waitMs` for the locks of its only key. `isFirst`: no other statement has been sent. */
  waitForKey(waitMs: number, isFirst: boolean): Promise<KeyAnswer>;
  /**
   * Makes the statements that follow wait on the server until this transaction has the named lock. Resolves with the error if that
   * fails, as after `waitMs`. They then fail too.
   */
  queueBehind(lock: string, waitMs: number): Promise<unknown>;
  /** Reads the consumer's pause in a schema, or why it cannot be read. The transaction can go on either way. */
  readPause(schema: string): Promise<PauseSeen | { readonly error: unknown }>;
  /** Finds out whether statements of a handler may share a transaction. */
  review(texts: ReadonlySet<string>): Promise<Review>;
  /** Whether that still holds. */
  stillPlain(plain: Plain): Promise<boolean>;
  /** Takes back claims of this transaction. */
  unclaim(claims: readonly Claim[]): Promise<void>;
  /** Forgets that messages were applied, for consumers that do not go by ids. */
  forgetApplied(messages: readonly Pick<Claim, "digest">[]): Promise<void>;
  /** Locks messages of the queue under their leases. Resolves with the digests of those that this worker no longer leases. */
  hold(messages: readonly (InHand & Pick<Claim, "digest">)[]): Promise<ReadonlySet<string>>;
  /** Locks the copies that failed deliveries of these webhooks have left, for `finish`. Before `claimNothing`, it costs no statement. */
  holdCopies(messages: readonly Pick<Claim, "digest">[]): Promise<ReadonlyMap<string, HeldCopy>>;
  /**
   * Takes held messages out of the queue and marks them as applied, or as superseded. All of them, or the transaction
   * fails.
   */
  finish(messages: readonly Pick<Claim, "digest">[], as?: "applied" | "superseded"): Promise<void>;
  /** Resolves with the digests of messages whose key is parked. It stays parked until the transaction ends. */
  parked(messages: readonly Pick<StoredMessage, "digest" | "tenant" | "key">[]): Promise<ReadonlySet<string>>;
  /** Turns claims of this transaction into stored messages that wait behind their key. */
  storeBehind(messages: readonly StoredMessage[]): Promise<void>;
  /** Locks logs, and resolves with how far they are applied. Logs that another process owns by now are left out. */
  followLogs(
    positions: readonly LogPosition[],
  ): Promise<{ readonly logs: readonly FollowedLog[]; readonly keysParked: boolean }>;
  /** Moves the offsets of locked logs forward. All of them, or the transaction fails. */
  moveLogs(moves: readonly LogMove[]): Promise<void>;
  /** Stores records of locked logs behind their key. They get their ids in the ledger here. */
  storeRecordsBehind(messages: readonly StoredMessage[]): Promise<void>;
  /** Stores what handlers returned. */
  keepResults(results: readonly KeptResult[]): Promise<void>;
  /** Sends a `historyStatement`. */
  keepHistory(statement: Statement): Promise<QueryResult>;
  /** Resolves with the stored results of messages, by digest. */
  findResults(digests: readonly string[]): Promise<ReadonlyMap<string, unknown>>;
  /** Locks entities, no two alike. Resolves with the version of each that is applied, `undefined` if none is. */
  lockEntities(entities: readonly Entity[]): Promise<readonly (bigint | undefined)[]>;
  /** Sets the versions of locked entities, no two alike. */
  moveEntities(moves: readonly (Entity & { readonly version: bigint })[]): Promise<void>;
  /**
   * Stores effects, no two with the same digest. Resolves when the statement is sent. `conflict` is the digest of an effect
   * that was requested before with another payload: then nothing can be committed.
   */
  sendEffects(effects: readonly NewEffect[]): Promise<{ readonly conflict: Promise<string | undefined> }>;
  /**
   * Stores up to 1,024 effects for one destination as one row. They have no delay and no lifetime, and their ids follow from
   * messages that this transaction has claimed, so nobody else can have requested them. `undefined` if bodies are encrypted.
   */
  readonly bundleEffects: ((effects: readonly AskedEffect[]) => Promise<QueryResult>) | undefined;
  /** Sends a statement of a handler. A rejection that is not awaited does not end the process. */
  query<Row = Record<string, unknown>>(statement: Statement): Promise<QueryResult<Row>>;
  /** Whether the failure of any statement so far would abort the transaction. If not, the caller must read their answers before it commits. */
  sendsAll(): boolean;
  /** The ORM's own transaction, if an ORM opened this one. */
  readonly db?: object | undefined;
  /** Whether the transaction can still commit. Asks the server only if the driver does not know. */
  healthy(suspect: boolean): Promise<boolean> | boolean;
  onLost(listener: (error: Error) => void): void;
  /** Identifies its session on the server. Without a direct connection, that is known after its first statement. */
  session(): SessionProof | undefined;
  /** Stops the statement that runs, unless that is the commit. `ended` resolves when the transaction has ended. */
  stop(ended: Promise<void>): Promise<void>;
  /**
   * Resolves only if the server answered COMMIT. Rejects with `commit-refused` (nothing is committed), `commit-unknown`
   * (unknown), or the server's own error (nothing is committed).
   */
  commit(): Promise<void>;
  /** The effects that the relays of this process hear of after the commit. */
  readonly requested: readonly NewEffect[];
  /** Never rejects. `reason`: the error that made it necessary. After some errors the connection is closed. */
  rollback(reason?: unknown): Promise<void>;
}

/** What claims need. A transaction of the caller has it too. */
export type ClaimTransaction = Pick<
  LaneTransaction,
  | "claim"
  | "claimNothing"
  | "unclaim"
  | "forgetApplied"
  | "parked"
  | "storeBehind"
  | "keepResults"
  | "keepHistory"
  | "findResults"
  | "lockEntities"
  | "moveEntities"
>;

class NotWanted extends InboxError {}

/** The error of a `begin` that is no longer wanted. */
export const notWanted = (): InboxError =>
  new NotWanted("busy", "Nobody waits for this transaction any more.");

export const isNotWanted = (error: unknown): boolean => error instanceof NotWanted;

const withCopiesSql = `${copiesColumn("$2")}, ${roleColumn}`;

/** Begins a transaction on a connection of the pool. */
export function beginTransaction(
  store: StoreCore,
  connection: DriverConnection,
  name: ConsumerName,
  options: BeginOptions,
): LaneTransaction {
  const { isolation } = options;
  void connection.query(isolation === "read committed" ? "begin" : `begin isolation level ${isolation}`);
  return laneTransaction(store, connection, name, options);
}

/**
 * Claim, work and commit on one connection, whose transaction has begun. Everything is sent without waiting if the driver
 * pipelines: `begin` and the claim travel together, and so do the work and, if the caller does not wait, the commit.
 */
export function laneTransaction(
  store: StoreCore,
  connection: DriverConnection,
  name: ConsumerName,
  options: BeginOptions,
): LaneTransaction {
  const { schema, sealer } = store;
  const { consumer, handlerVersion } = name;
  const own = connectionOver(store, (text, values) => connection.query(text, values));
  const send = <Row>({ text, values }: Statement): Promise<QueryResult<Row>> =>
    connection.query<Row>(text, values);
  /** Positions of held messages, by their digests. */
  let held: ReadonlyMap<string, string> | undefined;
  let over = false;
  /** The role in which the transaction began. */
  let role: string | undefined;
  const pid = connection.pid?.();
  let session: SessionProof | undefined =
    pid === undefined ? undefined : { pid, server: connection.server?.(), heldSince: performance.now() };
  /** A cancel may arrive late, so nobody else gets the connection after it. */
  let isCancelled = false;
  const release = (): void => (isCancelled ? connection.discard() : connection.release());
  const { keys = [], line } = options;
  const [lockColumn, key] =
    keys.length > 1 ? [allLocksColumn("$1"), textArray(keys)] : [keyColumn("$1"), keys[0]];
  const more = pid !== undefined ? "" : `, ${sessionColumn}`;
  const opening = (text: string, values: Statement["values"]): Statement =>
    line === undefined ? { text: text + more, values } : withLineColumn({ text: text + more, values }, line);
  let lines: Lines | undefined;
  let locked = keys.length === 0;
  let keyWaitMs: number | undefined;
  let asked: Promise<unknown> | undefined;
  const behind = connectionOver(store, (text, values) => sendBehind({ text, values }));

  /** Reads the role and tries the keys, unless the claim of a single message does both. */
  function open(): void {
    asked ??= send(opening(`select ${lockColumn}, ${roleColumn}`, [key])).then(opened);
    asked.catch(ignore);
  }

  async function openWithCopies(digests: readonly string[]): Promise<ReadonlyMap<string, HeldCopy>> {
    const answer = send(
      opening(`select ${lockColumn}, ${inSchema(withCopiesSql, schema)}`, [key, hexArray(digests)]),
    );
    (asked = answer.then(opened)).catch(ignore);
    return copiesIn((await answer).rows);
  }

  function opened({ rows }: QueryResult<unknown>): void {
    role = roleIn(rows);
    locked ||= lockedIn(rows);
    if (line !== undefined) lines = linesIn(rows, line);
    if (pid === undefined) session = sessionIn(rows);
  }

  /** Sends a statement of the inbox after handlers have run. */
  const sendBehind = <Row>(statement: Statement): Promise<QueryResult<Row>> =>
    sendInRole(connection, statement, { role });

  const requested: NewEffect[] = [];

  /** The same for a statement that stores effects. `bundled`: those that a relay must first unpack. */
  function request(statement: Statement, bundled: readonly AskedEffect[] = []): Promise<QueryResult> {
    const answer = sendInRole<Record<string, unknown>>(connection, statement, { role, isBareSelect: true });
    answer.then(() => noteRequests(schema, bundled), ignore);
    return answer;
  }

  /** Says how long the work may wait for locks. */
  function limitLockWaits(): void {
    if (options.workLockTimeoutMs !== undefined)
      void connection.query(`set local lock_timeout = ${options.workLockTimeoutMs}`);
  }

  function first<Row>(statement: Statement): Promise<QueryResult<Row>> {
    const answer = send<Row>(statement);
    limitLockWaits();
    return answer;
  }

  async function commit(): Promise<void> {
    over = true;
    let command: string;
    try {
      ({ command } = await connection.query("commit"));
    } catch (error) {
      // A server's answer with an SQLSTATE is a definite no, except when it says that the server itself is going away.
      if (isServerError(error) && !error.code.startsWith("57P")) {
        release();
        throw error;
      }
      connection.discard();
      throw new InboxError("commit-unknown", "The connection ended before COMMIT was answered.", {
        cause: error,
      });
    }
    if (command === "COMMIT") {
      release();
      return noteCommitted(schema, requested);
    }
    if (command === "ROLLBACK") {
      release();
      throw new InboxError(
        "commit-refused",
        "The server answered COMMIT with ROLLBACK: a statement had failed.",
      );
    }
    connection.discard();
    throw new InboxError("commit-unknown", `The server answered COMMIT with ${command}.`);
  }

  async function rollback(reason?: unknown): Promise<void> {
    if (over) return;
    over = true;
    try {
      await connection.query("rollback");
      // The server only reads since a failover. The pool's next connection may reach the new primary.
      if (hasCode(reason, "25006") || hasCode(reason, "store-unavailable")) connection.discard();
      else release();
    } catch {
      // The server rolls back what its connection leaves open.
      connection.discard();
    }
  }

  async function cancel(): Promise<boolean> {
    isCancelled = true;
    return connection.cancel?.() ?? signalSession(store.driver, "cancel", session!);
  }

  async function close(): Promise<void> {
    connection.discard();
    if (session !== undefined) await signalSession(store.driver, "terminate", session);
  }

  return {
    async claim(claims) {
      const locks = { claimLockTimeoutMs: options.claimLockTimeoutMs, keys: locked ? [] : keys, keyWaitMs };
      const statement = claimStatement(schema, name, locks, claims);
      const claiming = first(opening(statement.text, statement.values));
      if (!locked && claims.length > 1) open();
      const answer = await claiming;
      const claimed = claimedFrom(statement, answer.rows);
      opened(answer);
      return claimed;
    },
    waitInClaim: (waitMs) => void (keyWaitMs = waitMs),
    claimNothing() {
      open();
      limitLockWaits();
    },
    begun: () => asked,
    webhooksAhead: () => lines,
    async tryKeys() {
      const trying = send(opening(`select ${keysColumn("$1")}, ${roleColumn}`, [textArray(keys)]));
      const answer = await (asked = trying);
      const others = heldIn(answer.rows, keys);
      opened(answer);
      locked = true;
      return others;
    },
    hasKeys: () => locked,
    async waitForKey(waitMs, isFirst) {
      const answer = await waitForKey(connection, { schema, locks: keys, waitMs, isFirst });
      locked = answer === "locked";
      return answer;
    },
    queueBehind: (lock, waitMs) =>
      lockWithin(connection, lock, waitMs).then(ignore, (error: unknown) => error),
    readPause: (other) =>
      tryReadPauseIn(
        connectionOver({ ...store, schema: other }, (text, values) => connection.query(text, values)),
        { consumer, routes: store.routes },
        options.claimLockTimeoutMs,
      ),
    review: (texts) => reviewStatements(own, texts),
    stillPlain: (plain) => stillPlain(connection, plain),
    async unclaim(claims) {
      await sendBehind(unclaimStatement(schema, claims));
    },
    forgetApplied: (messages) => forgetApplied(own, messages),
    async hold(messages) {
      open();
      const statement = holdStatement(schema, consumer, options.claimLockTimeoutMs, messages);
      const gone = goneFrom(statement, (await first(statement)).rows);
      held = new Map(messages.map(({ digest, position }) => [digest, position]));
      return new Set(messages.filter(({ position }) => gone.has(position)).map(({ digest }) => digest));
    },
    async holdCopies(messages) {
      const digests = messages.map(({ digest }) => digest);
      const copies = await (asked === undefined ? openWithCopies(digests) : holdCopies(own, digests));
      held = new Map([...copies].map(([digest, { position }]) => [digest, position]));
      return copies;
    },
    async finish(messages, as = "applied") {
      // No message is at position 0.
      const positions = messages.map(({ digest }) => held?.get(digest) ?? "0");
      await sendBehind(finishStatement(schema, as === "applied" ? handlerVersion : "", positions));
    },
    parked: (messages) => findParked(own, consumer, messages),
    storeBehind: (messages) => storeBehind(behind, name, "claims", messages),
    async followLogs(positions) {
      open();
      // As for a claim: what is left of a transaction whose connection is gone may hold the row until the server sees that.
      void connection.query(changeLockTimeoutSql, [String(options.claimLockTimeoutMs)]);
      const following = send<FollowRow>(followStatement(schema, consumer, positions));
      if (options.workLockTimeoutMs === undefined) void connection.query(restoreLockTimeoutSql);
      else limitLockWaits();
      const { rows } = await following;
      return { logs: followedFrom(rows), keysParked: rows[0]?.parked === true };
    },
    async moveLogs(moves) {
      await sendBehind(moveStatement(schema, consumer, moves));
    },
    storeRecordsBehind: (messages) => storeBehind(behind, name, "records of a log", messages),
    keepResults: (results) => keepResults(behind, consumer, results),
    keepHistory: (statement) => sendInRole(connection, statement, { role, isBareSelect: true }),
    findResults: (digests) => findResults(own, consumer, digests),
    async lockEntities(entities) {
      // Keys first: the transaction that has a key may be about to lock the same entity.
      if (!locked) await asked;
      if (!locked) throw new KeyHeld();
      return lockEntities(own, consumer, options.claimLockTimeoutMs, entities);
    },
    async moveEntities(moves) {
      await moveEntities(behind, consumer, moves);
    },
    async sendEffects(effects) {
      const statement = await sendStatement(store, undefined, effects, true);
      for (const one of effects) requested.push(one);
      const conflict = request(statement).then(
        () => undefined,
        (error: unknown) => {
          const digest = conflictIn(error);
          if (digest === undefined) throw error;
          return digest;
        },
      );
      conflict.catch(() => undefined);
      return { conflict };
    },
    bundleEffects: sealer.seals ? undefined : (effects) => request(bundleStatement(schema, effects), effects),
    query(statement) {
      if (statement instanceof InboxStatement) return sendBehind(statement);
      // It is the inbox's own too, but any role may run it.
      if (statement === markAsDeclared) return send(statement);
      const { text, values, rowMode, types } = statement;
      return connection.query(text, values, {
        rowMode,
        types,
        name: nameOf(statement),
        shared: options.shared,
        hasWebhook: options.hasWebhook,
      });
    },
    sendsAll: () => connection.sendsAll?.() === true,
    healthy(suspect) {
      const status = connection.status();
      if (status !== "unknown") return status === "open";
      // Only a failed statement aborts a transaction, and the caller has seen none.
      return suspect
        ? connection.query("select 1").then(
            () => true,
            () => false,
          )
        : true;
    },
    onLost: (listener) => connection.onLost(listener),
    session: () => session,
    stop: (ended) => stopStatement({ ended, cancel: pid === undefined ? undefined : cancel, close }),
    commit,
    requested,
    rollback,
  };
}

/** As in pg, an empty name is no name. A NUL would end it early in the protocol. */
const nameOf = ({ name }: Statement): string | undefined =>
  typeof name === "string" && name !== "" && !name.includes("\0") ? name : undefined;

const isServerError = (error: unknown): error is Error & { code: string } =>
  error instanceof Error &&
  !(error instanceof InboxError) &&
  "code" in error &&
  /^[0-9A-Z]{5}$/.test(String(error.code));
