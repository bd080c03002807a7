import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { causes, codeOf } from "../errors.ts";
import { publish } from "../observe/events.ts";
import type { SlotLeases } from "../queue/slot-leases.ts";
import type { Connection } from "../store/connection.ts";
import { failureIds } from "../store/effects/failure-ids.ts";
import { addResults, type SentResult } from "../store/effects/result-messages.ts";
import { resultRoutesOf } from "../store/history/destination-history.ts";
import { settle, type SettleRequest, type Verdict } from "../store/effects/settle.ts";
import { acceptIn } from "../store/queue/accept.ts";
import type { Lease } from "../store/queue/stored-message.ts";
import { publishEnds, writtenOf, type Conclusion } from "./effect-end.ts";
import { endMessage } from "./ended-effect.ts";
import type { RelayContext } from "./relay-context.ts";
import type { OwnRoute } from "./route-destination.ts";

export interface SettlerParts {
  readonly context: RelayContext;
  readonly destination: string;
  readonly terms?: () => SettleRequest["terms"];
  readonly slots: SlotLeases;
  /** Called when so many verdicts are committed, and finished slots are given back. */
  readonly onSettled: (count: number) => void;
}

const retryMs = 200;
const unreadableDelayMs = 60_000;

/**
 * Writes verdicts and gives slots back, in batches: whatever comes while one batch is written goes with the next. If the relay
 * dies before a verdict is committed, the effect is sent again under the same id.
 */
export class Settler {
  readonly hasResultRoute: boolean;
  readonly #parts: SettlerParts;
  #verdicts: Conclusion[] = [];
  #scheduled = false;
  #writing: Promise<void> | undefined;
  #failing = false;
  #givenUp = false;

  constructor(parts: SettlerParts) {
    this.#parts = parts;
    this.hasResultRoute = resultRoutesOf(parts.context.store).some(
      ({ destination, storesAs }) => destination === parts.destination && storesAs !== undefined,
    );
  }

  add(verdict: Conclusion): void {
    this.#verdicts.push(verdict);
    this.write();
  }

  /** Writes what there is at the end of this turn of the event loop, so that answers that come together are written together. */
  write(): void {
    if (this.#scheduled || this.#writing !== undefined) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#writing ??= this.#writeAll().finally(() => {
        this.#writing = undefined;
        // A verdict or a finished slot may have come since the loop last looked.
        if (this.#verdicts.length + this.#parts.slots.finished().length > 0 && !this.#givenUp) this.write();
      });
    });
  }

  /** Resolves when everything so far is written, or at once while the database is away. */
  async written(): Promise<void> {
    while (!this.#failing && !this.#isIdle()) await sleep(2);
  }

  /** Resolves when everything is written, or after `withinMs` without the rest. */
  async flushed(withinMs: number): Promise<void> {
    const timer = setTimeout(() => (this.#givenUp = true), withinMs);
    while (!this.#givenUp && !this.#isIdle())
      await (this.#writing ?? new Promise((resolve) => setImmediate(resolve)));
    clearTimeout(timer);
  }

  #isIdle(): boolean {
    return !this.#scheduled && this.#writing === undefined && this.#verdicts.length === 0;
  }

  async #writeAll(): Promise<void> {
    const { context, slots, onSettled } = this.#parts;
    while (!this.#givenUp) {
      const verdicts = this.#verdicts;
      const done = slots.finished();
      if (verdicts.length === 0 && done.length === 0) return;
      this.#verdicts = [];
      try {
        await this.#settle(verdicts, done);
        this.#failing = false;
        context.watch.works();
        onSettled(verdicts.length);
      } catch (error) {
        this.#failing = true;
        this.#verdicts = [...verdicts, ...this.#verdicts];
        context.watch.failed(error);
        await sleep(retryMs);
      }
    }
  }

  /** Writes verdicts. If the server cannot read their details, it writes them without. */
  async #settle(verdicts: readonly Conclusion[], done: readonly Lease[]): Promise<void> {
    const { context, destination, slots } = this.#parts;
    const request = {
      destination,
      verdicts,
      terms: this.#parts.terms?.(),
      done,
      report: this.#reportsOf(verdicts),
    };
    const gone = await settle(context.store, request).catch((error: unknown) => {
      if (!isUnreadable(error)) throw error;
      context.log.failed("unreadable answer", "Details of answers were not stored", error, "error");
      return settle(context.store, { ...request, verdicts: verdicts.map(withoutDetails) });
    });
    slots.givenBack(done);
    for (const verdict of verdicts) slots.written(verdict);
    for (const { position, onWritten } of verdicts) if (onWritten && !gone.includes(position)) onWritten();
    publish("relay-settled", { destination, size: verdicts.length, gone: gone.length });
    await publishEnds(verdicts, gone, context.store);
  }

  /** What the destination's routes get with these verdicts: the results of sent effects, and messages about those that end unsent. */
  #reportsOf(verdicts: readonly Conclusion[]): SettleRequest["report"] {
    const { context, destination } = this.#parts;
    const failureRoute = context.failureRoutes?.get(destination);
    const hasFailures = failureRoute !== undefined && verdicts.some(endsUnsent);
    if (!hasFailures && !(this.hasResultRoute && verdicts.some(({ sent }) => sent !== undefined)))
      return undefined;
    return async (tx, gone) => {
      const written = writtenOf(verdicts, gone);
      const results: SentResult[] = [];
      for (const { position, sent } of written) {
        const result = await sent?.result;
        if (result !== undefined) results.push({ ...sent!, position, result });
      }
      await addResults(tx, destination, results);
      if (hasFailures) await reportFailures(tx, failureRoute, written.filter(endsUnsent));
    };
  }
}

const reportLockMs = 1_000;

async function reportFailures(tx: Connection, route: OwnRoute, ended: readonly Conclusion[]): Promise<void> {
  if (ended.length === 0) return;
  const ids = await failureIds(
    tx,
    ended.map(({ digest }) => digest!),
  );
  // A conflict has the digest of another request, and both may end at once.
  const idOf = (digest: string): string => {
    const id = ids.get(digest) ?? randomUUID();
    ids.delete(digest);
    return id;
  };
  const messages = ended.map(({ end, digest }) => endMessage(route, end!, idOf(digest!)));
  await acceptIn(tx, { consumer: route.consumer, handlerVersion: "1" }, reportLockMs, messages);
}

const endsUnsent = ({ end }: Conclusion): boolean => end !== undefined && end.outcome !== "sent";

/** SQLSTATE class 22: a value is wrong, so the same statement would fail forever. */
const isUnreadable = (error: unknown): boolean =>
  [...causes(error)].some((link) => /^22...$/.test(codeOf(link)));

const withoutDetails = (verdict: Verdict): Verdict => ({
  ...verdict,
  status: undefined,
  tookMs: undefined,
  result: undefined,
  delayMs: Number.isNaN(verdict.delayMs) ? unreadableDelayMs : verdict.delayMs,
});
