import { openPartsOf, type Consumer } from "../consumer/define-consumer.ts";
import { ignore } from "../errors.ts";
import type { Work } from "../inbox/run/work.ts";
import { showValue } from "../util/show-value.ts";
import type { Relay } from "../relay/create-relay.ts";
import { tuning } from "../util/tuning.ts";
import { within } from "../util/within.ts";
import { mostRounds } from "./advance.ts";
import type { HeldDeliveries } from "./held-deliveries.ts";
import { isSentBy, producerOf, type UsedConsumers } from "./used-consumers.ts";
import { hurry, isEffect, watchWaiting, type WaitingRow } from "./waiting-rows.ts";

/** A webhook that keeps failing goes to quarantine now, and not after three days. */
const draining = { untilDrained: true, [tuning]: { isPatient: false } };

/** The options of `drain` and `advance`. */
export interface DrainOptions {
  /** A consumer from `kit.use`. Its destinations get the effects. Without it, no effect is sent, not even to a route destination. */
  readonly relay?: Consumer | undefined;
}

/** In a row, without using an attempt. */
const mostTries = 10;
/** How often a delayed effect may lead to the next one. Two years of monthly instalments fit. */
const mostDelays = 25;
const hurryEveryMs = 5;

const idsOf = (rows: readonly WaitingRow[]): string => rows.map(({ id }) => id).join();
const canRun = ({ state }: WaitingRow): boolean => state === "ready" || state === "scheduled";

/** One call of `TestKit.drain`. It skips the time that passes between attempts. */
export class Retries {
  readonly #used: UsedConsumers;
  readonly #held: HeldDeliveries;
  readonly #waiting: () => Promise<WaitingRow[]>;

  constructor(used: UsedConsumers, held: HeldDeliveries) {
    this.#used = used;
    this.#held = held;
    this.#waiting = watchWaiting(() => used.stores());
  }

  /** See `TestKit.drain`. */
  async drain(sender: Consumer | undefined): Promise<void> {
    const used = this.#used;
    if (sender !== undefined) used.check(sender);
    await this.#drainMessages();
    if (sender === undefined) return;
    const isOwn = (row: WaitingRow): boolean => isSentBy(sender, row);
    const unsent = async (): Promise<WaitingRow[]> => (await this.#waiting()).filter(canRun).filter(isOwn);
    // An effect may become a message, whose handler requests more effects.
    for (let round = 0, delays = 0, before = "", rows; idsOf((rows = await unsent())) !== before; round++) {
      if (rows.length === 0) break;
      if (rows.some(({ dueInMs }) => dueInMs > 0)) delays++;
      if (delays > mostDelays || round === mostRounds) throw endlessChain(rows[0]!);
      before = idsOf(rows);
      const relay = (await (await openPartsOf(sender)).createRelay())!;
      await this.#hurryUntil(relay.start({ untilDrained: true }), isOwn, relay).finally(() => relay.stop());
      await this.#drainMessages();
    }
    const others = used.producersBeside(sender);
    const left = (await this.#waiting()).filter(
      (row) => isEffect(row) && canRun(row) && !others.includes(row.producer),
    );
    const unknown = left.filter((row) => !isOwn({ ...row, producer: producerOf(sender) }));
    if (unknown.length > 0)
      throw noDestination([...new Set(unknown.map(({ queue }) => queue.slice(1)))].sort());
    if (left.length > 0) throw laterEffects(left[0]!.producer);
  }

  async #drainMessages(): Promise<void> {
    const waiting = async (): Promise<WaitingRow[]> =>
      (await this.#waiting()).filter((row) => !isEffect(row));
    await this.#redeliver();
    let rows = await waiting();
    // A worker may end while its next message is still behind that of another route, so each message may need a round.
    for (
      let left = mostRounds + rows.length, before = "";
      rows.length > 0 && idsOf(rows) !== before && left > 0;
      left--
    ) {
      before = idsOf(rows);
      await hurry(rows.filter(({ state }) => state === "put-off"));
      const running: Work[] = [];
      try {
        for (const route of await this.#used.routesOf(rows)) running.push(route.work(draining));
        await this.#hurryUntil(Promise.all(running.map(({ finished }) => finished)), (row) => !isEffect(row));
      } finally {
        await Promise.allSettled(running.map((one) => one.stop()));
      }
      rows = await waiting();
    }
    // A message that is still behind another, or put off for another, waits for a decision.
    if (rows.some(canRun)) throw new Error(noWorker);
  }

  async #hurryUntil(
    done: Promise<unknown>,
    isHurried: (row: WaitingRow) => boolean,
    relay?: Relay,
  ): Promise<void> {
    // It may reject while the loop below waits for the database.
    done.catch(ignore);
    do {
      const rows = (await this.#waiting()).filter((row) => row.state === "scheduled" && isHurried(row));
      const failing = rows.find(({ freeTries }) => freeTries >= mostTries);
      if (failing !== undefined) throw endless(failing.error, isEffect(failing));
      relay?.hurry();
      await hurry(rows.filter(({ dueInMs }) => dueInMs > 0));
    } while (!(await within(done, hurryEveryMs)));
  }

  async #redeliver(): Promise<void> {
    for (let round = 1; this.#held.firsts().length > 0; round++) {
      await this.#held.repeat("all");
      const failing = this.#held.firsts().find(({ freeTries }) => Math.min(round, freeTries) >= mostTries);
      if (failing !== undefined) throw endless(failing.error, false);
    }
  }
}

const noWorker = "Stored messages wait, but no route takes them. Give their consumer to kit.use.";

const laterEffects = (producer: string): Error =>
  new Error(
    `Effects of ${showValue(producer)} are not sent yet. If that is another producer, give its consumer to kit.use.`,
  );

const noDestination = (names: readonly string[]): Error =>
  new Error(
    `Effects wait for ${names.map((name) => showValue(name)).join(", ")}, but the consumer has no such destination. Correct the name, or declare the destination.`,
  );

const endlessChain = ({ queue }: WaitingRow): Error =>
  new Error(
    `drain gave up: each effect for ${showValue(queue.slice(1))} leads to another, as in a nightly job. ` +
      'Let a fixed time pass instead: kit.advance("3d", { relay }).',
  );

const endless = (why: string | undefined, isOfEffect: boolean): Error =>
  new Error(
    `drain gave up: something is neither done nor in quarantine after ${mostTries} tries that used no attempt. ${why} ` +
      (isOfEffect
        ? "If all effects of a destination fail, they use up no attempts, as in an outage. Let one succeed, or throw a PermanentError."
        : "If all messages of a test fail, they use up no attempts, as after a bad deployment. Give the consumer retry: { maxOutageMs: 0 }.") +
      " To test a long wait, call kit.advance.",
  );
