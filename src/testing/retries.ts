import type { Consumer } from "../consumer/define-consumer.ts";
import { ignore } from "../errors.ts";
import type { Work } from "../inbox/run/work.ts";
import { errorToLog } from "../message/error-text.ts";
import { showValue } from "../util/show-value.ts";
import type { Relay } from "../relay/create-relay.ts";
import { textArray } from "../store/array.ts";
import { query, transaction, type StoreCore } from "../store/connection.ts";
import { hint } from "../store/queue/hints.ts";
import { lookAgain } from "../store/queue/parked.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import { tuning } from "../util/tuning.ts";
import { within } from "../util/within.ts";
import type { UsedConsumers } from "./used-consumers.ts";

/** A webhook that keeps failing goes to quarantine now, and not after three days. */
const draining = { untilDrained: true, [tuning]: { isPatient: false } };

/** A delivery that its broker or sender would repeat. */
export interface Unsettled {
  /** Later deliveries with the same `line` wait for it. */
  readonly line?: string | undefined;
  /** Delivers it again. Resolves with why it is still unsettled, or with `undefined` if it is settled. */
  readonly again: () => Promise<string | undefined>;
}

/** The options of `drain`. */
export interface DrainOptions {
  /** A consumer from `kit.use`. Its destinations get the effects when all messages are done. */
  readonly relay?: Consumer | undefined;
}

const mostTries = 100;
const hurryEveryMs = 5;

const waitsSql = `
select position::text from inbox.waiting
 where not starts_with(queue, '>') and state = any ($1::text::text[]) order by position`;

/** `$1`: the producers to leave out. */
const destinationsSql = `
select substr(e.queue, 2) as name, e.producer
  from (select queue, producer from inbox.waiting where starts_with(queue, '>') and state in ('ready', 'scheduled')
        union select queue, (producers::text[])[1] from inbox.effect_bundle) e
 where e.producer <> all ($1::text::text[]) order by name`;

const hurrySql = `
update inbox.waiting set due_at = statement_timestamp()
 where position = any (array(select position from inbox.waiting
                              where due_at > statement_timestamp()
                                and (queue = any ($1::text::text[]) and producer <> all ($2::text::text[]) or not starts_with(queue, '>'))
                                for update skip locked))
returning position::text as "position", queue, attempts, last_failed_at::text as "failedAt",
          coalesce(last_error, last_code, 'It is delayed.') as why`;

interface Hurried {
  readonly position: string;
  readonly queue: string;
  readonly attempts: number;
  /** Changes with each attempt, but not when an effect is put off without one. */
  readonly failedAt: string | null;
  readonly why: string;
}

/** Stands in for the brokers and senders of a test, and for the time that passes between attempts. */
export class Retries {
  readonly #used: UsedConsumers;
  #unsettled: Unsettled[] = [];

  constructor(used: UsedConsumers) {
    this.#used = used;
  }

  /** Keeps a delivery for `drain`. */
  hold(delivery: Unsettled): void {
    this.#unsettled.push(delivery);
  }

  /** Whether a later delivery must wait for an earlier one. */
  holds(line: string | undefined): boolean {
    return line !== undefined && this.#unsettled.some((one) => one.line === line);
  }

  /** See `TestKit.drain`. */
  async drain(sender: Consumer | undefined): Promise<void> {
    const relay = sender && (await this.#used.relayOf(sender));
    await this.#drainMessages();
    if (relay === undefined) return;
    const others = textArray(this.#used.producersBeside(sender!));
    try {
      // After the messages, because it does not wait for effects that are requested after its start.
      await this.#hurryUntil(relay.start({ untilDrained: true }), relay, others);
    } finally {
      await relay.stop();
    }
    // A destination may have delivered to the kit.
    await this.#drainMessages();
    const waitedFor = await this.#inEach((store) =>
      query<{ name: string; producer: string }>(store, destinationsSql, [others]),
    );
    const unknown = waitedFor.map(({ name }) => name).filter((name) => !Object.hasOwn(relay.health(), name));
    if (unknown.length > 0) throw noDestination(unknown);
    if (waitedFor.length > 0) throw laterEffects(waitedFor[0]!.producer);
  }

  async #drainMessages(): Promise<void> {
    const waiting = async (states: readonly string[]): Promise<string> =>
      (await this.#inEach((store) => query<{ position: string }>(store, waitsSql, [textArray(states)])))
        .map(({ position }) => position)
        .join();
    await this.#redeliver();
    let before = await waiting(["ready", "scheduled", "behind"]);
    // A worker may end while its next message is still behind that of another route, so each message may need a round.
    const mostRounds = mostTries + before.split(",").length;
    for (let round = 1; before !== ""; round++) {
      const running: Work[] = [];
      try {
        for (const route of await this.#used.routesWithMessages()) running.push(route.work(draining));
        await this.#hurryUntil(Promise.all(running.map(({ finished }) => finished)));
      } finally {
        await Promise.allSettled(running.map((one) => one.stop()));
      }
      const after = await waiting(["ready", "scheduled", "behind"]);
      if (after === before || round === mostRounds) break;
      before = after;
    }
    // A message that is still behind another waits for a decision.
    if ((await waiting(["ready", "scheduled"])) !== "") throw new Error(noWorker);
  }

  async #inEach<Row>(read: (store: StoreCore) => Promise<readonly Row[]>): Promise<Row[]> {
    return (await Promise.all((await this.#used.stores()).map(read))).flat();
  }

  async #hurryUntil(done: Promise<unknown>, relay?: Relay, others = "{}"): Promise<void> {
    // It may reject while the loop below waits for the database.
    done.catch(ignore);
    const failures = new Map<string, Set<string>>();
    const counted = new Map<string, number>();
    // A paused destination is tried with one effect after another, and none uses up its attempts.
    let probes = 0;
    do {
      relay?.hurry();
      const destinations = Object.keys(relay?.health() ?? {});
      const hurried = await this.#inEach((store) => this.#hurry(store, destinations, others));
      for (const { position, queue, attempts, failedAt, why } of hurried) {
        if (failedAt === null) continue;
        const times = failures.get(position) ?? new Set<string>();
        if (times.has(failedAt)) continue;
        probes = relay !== undefined && counted.get(position) === attempts ? probes + 1 : 0;
        counted.set(position, attempts);
        failures.set(position, times.add(failedAt));
        if (times.size >= mostTries || probes >= mostTries) throw endless(why, queue);
      }
    } while (!(await within(done, hurryEveryMs)));
  }

  async #redeliver(): Promise<void> {
    const tries = new Map<Unsettled, number>();
    while (this.#unsettled.length > 0) {
      let gaveUp: string | undefined;
      for (const delivery of this.#unsettled.splice(0)) {
        if (this.holds(delivery.line)) {
          this.hold(delivery);
          continue;
        }
        const failure = await delivery.again().catch(errorToLog);
        if (failure === undefined) continue;
        this.hold(delivery);
        tries.set(delivery, (tries.get(delivery) ?? 0) + 1);
        if (tries.get(delivery) === mostTries) gaveUp ??= failure;
      }
      if (gaveUp !== undefined) throw endless(gaveUp);
    }
  }

  /** Makes all messages due now, and the effects of these destinations. `others`: an array of producers to leave out. */
  async #hurry(
    store: StoreCore,
    destinations: readonly string[],
    others: string,
  ): Promise<readonly Hurried[]> {
    const hurried = await transaction(store, async (connection) => {
      const rows = await connection.rows<Hurried>(hurrySql, [
        textArray(destinations.map(destinationQueue)),
        others,
      ]);
      const positions = rows.map(({ position }) => position);
      if (positions.length > 0) await lookAgain(connection, positions);
      return rows;
    });
    for (const queue of new Set(hurried.map((row) => row.queue))) await hint(store, queue);
    return hurried.map((row) => ({ ...row, position: `${store.schema} ${row.position}` }));
  }
}

const noWorker = "Stored messages wait, but no route takes them. Give their consumer to kit.use.";

const laterEffects = (producer: string): Error =>
  new Error(
    `Effects of ${showValue(producer)} are not sent yet. If they were requested while the relay ran, call kit.drain again. If that is another producer, give its consumer to kit.use.`,
  );

const noDestination = (names: readonly string[]): Error =>
  new Error(
    `Effects wait for ${names.map((name) => showValue(name)).join(", ")}, but the consumer has no such destination. Correct the name, or declare the destination.`,
  );

const endless = (why: string, queue = ""): Error =>
  new Error(
    `drain gave up: something is neither done nor in quarantine after ${mostTries} tries. ${why} ` +
      (queue.startsWith(destinationQueue(""))
        ? "If all effects of a destination fail, they use up no attempts, as in an outage. Let one succeed, or throw a PermanentError."
        : "If all messages of a test fail, they use up no attempts, as after a bad deployment. Give the consumer retry: { maxOutageMs: 0 }."),
  );
