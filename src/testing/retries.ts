import { definitionOf, openPartsOf, type Consumer } from "../consumer/define-consumer.ts";
import { ignore } from "../errors.ts";
import type { Work } from "../inbox/run/work.ts";
import { errorToLog } from "../message/error-text.ts";
import { showValue } from "../util/show-value.ts";
import type { Relay } from "../relay/create-relay.ts";
import { tuning } from "../util/tuning.ts";
import { within } from "../util/within.ts";
import type { Senders } from "./senders.ts";
import { isSentBy } from "./used-consumers.ts";
import { hurry, watchWaiting, type WaitingRow } from "./waiting-rows.ts";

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
/** More rounds than this without any delay are taken for a loop. */
export const mostRounds = 500;
const hurryEveryMs = 5;

const idsOf = (rows: readonly WaitingRow[]): string => rows.map(({ id }) => id).join();
const canRun = ({ state }: WaitingRow): boolean => state === "ready" || state === "scheduled";

type Read = () => Promise<readonly WaitingRow[]>;

/** See `TestKit.drain`. */
export async function drain(senders: Senders, sender: Consumer | undefined): Promise<void> {
  if (sender !== undefined) senders.used.check(sender);
  const read = watchWaiting(senders.used);
  const messages: Read = async () => (await read()).filter((row) => row.destination === undefined);
  const effects: Read = async () => (await read()).filter((row) => canRun(row) && isSentBy(sender, row));
  // An effect may become a message, whose handler requests more effects.
  for (let round = 0, delays = 0, before = ""; ; round++) {
    await drainMessages(senders, messages);
    const rows = await effects();
    if (rows.length === 0 || idsOf(rows) === before) break;
    before = idsOf(rows);
    if (rows.some(({ dueInMs }) => dueInMs > 0)) delays++;
    if (delays > mostDelays || round === mostRounds) throw endlessChain(rows[0]!);
    const relay = (await (await openPartsOf(sender!)).createRelay())!;
    await hurryUntil(relay.start({ untilDrained: true }), effects, relay).finally(() => relay.stop());
  }
  if (sender === undefined) return;
  const others = senders.used.producersBeside(sender);
  const left = (await read()).find((row) => canRun(row) && !others.includes(row.producer));
  if (left !== undefined) throw unsent(left, sender);
}

async function drainMessages({ used, held }: Senders, read: Read): Promise<void> {
  for (let round = 1; held.firsts().length > 0; round++) {
    await held.repeat("all");
    const failing = held.firsts().find(({ freeTries }) => Math.min(round, freeTries) >= mostTries);
    if (failing !== undefined) throw endless(failing);
  }
  let rows = await read();
  // A worker may end while its next message is still behind that of another route, so each message may need a round.
  for (let left = mostRounds + rows.length, before = ""; idsOf(rows) !== before && left > 0; left--) {
    before = idsOf(rows);
    await hurry(rows.filter(({ state }) => state === "put-off"));
    const running: Work[] = [];
    try {
      for (const route of await used.routesOf(rows)) running.push(route.work(draining));
      await hurryUntil(Promise.all(running.map(({ finished }) => finished)), read);
    } finally {
      await Promise.allSettled(running.map((one) => one.stop()));
    }
    rows = await read();
  }
  // A message that is still behind another, or put off for another, waits for a decision.
  if (rows.some(canRun)) throw new Error(noWorker);
}

async function hurryUntil(done: Promise<unknown>, read: Read, relay?: Relay): Promise<void> {
  // It may reject while the loop below waits for the database.
  done.catch(ignore);
  do {
    const rows = (await read()).filter(({ state }) => state === "scheduled");
    const failing = rows.find(({ freeTries }) => freeTries >= mostTries);
    if (failing !== undefined) throw endless(failing);
    relay?.hurry();
    await hurry(rows.filter(({ dueInMs }) => dueInMs > 0));
  } while (!(await within(done, hurryEveryMs)));
}

const noWorker = "Stored messages wait, but no route takes them. Give their consumer to kit.use.";

const unsent = ({ destination, producer }: WaitingRow, sender: Consumer): Error =>
  new Error(
    Object.hasOwn(definitionOf(sender).destinations ?? {}, destination!)
      ? `Effects of ${showValue(producer)} are not sent yet. If that is another producer, give its consumer to kit.use.`
      : `Effects wait for ${showValue(destination)}, but the consumer has no such destination. Correct the name, or declare the destination.`,
  );

const endlessChain = ({ destination }: WaitingRow): Error =>
  new Error(
    `drain gave up: each effect for ${showValue(destination)} leads to another, as in a nightly job. Let a fixed time pass instead: kit.advance("3d", { relay }).`,
  );

const endless = ({ error, destination }: Partial<WaitingRow>): Error =>
  new Error(
    `drain gave up: something is neither done nor in quarantine after ${mostTries} tries that used no attempt. To test a long wait, call kit.advance. ${errorToLog(error)} ` +
      (destination !== undefined
        ? "If all effects of a destination fail, they use up no attempts, as in an outage. Let one succeed, or throw a PermanentError."
        : "If all messages of a test fail, they use up no attempts, as after a bad deployment. Give the consumer retry: { maxOutageMs: 0 }."),
  );
