import { setTimeout as sleep } from "node:timers/promises";
import { delayAfter } from "../../util/back-off.ts";
import { ignore } from "../../errors.ts";
import { decodeAll, isUndecoded } from "../../message/formats/undecoded.ts";
import type { Received } from "../../message/message.ts";
import type { Delivery, Intake, Settlement, Source } from "../source.ts";

type Settled = readonly [Delivery, Settlement];

/** A delivery of the source, until all messages that were decoded from it are settled. */
interface Whole {
  readonly delivery: Delivery;
  open: number;
  ending: Settlement;
}

const delays = { delayMs: 100, factor: 2, maxDelayMs: 5_000, jitter: 0.5 };

/** Wraps a source, so that the deliveries of async formats arrive decoded, in the source's order. Others pass straight through. */
export function decodingSource(source: Source): Source {
  const line = new DecodingLine(source);
  return {
    ...source,
    name: source.name,
    byOffset: source.byOffset,
    format: source.format,
    start: (intake) =>
      source.start({
        ...intake,
        deliver: (deliveries) => line.deliver(intake, deliveries),
        end: (error) => line.end(intake, error),
      }),
    settle: (settlements) => line.settle(settlements),
    stop: () => line.stop(),
    close: () => line.close(),
    ...(source.pause && { pause: source.pause.bind(source) }),
    ...(source.resume && { resume: source.resume.bind(source) }),
    ...(source.extend && { extend: (deliveries) => source.extend!(line.inHand(deliveries)) }),
    ...(source.lag && { lag: async () => line.lag(await source.lag!()) }),
    ...(source.backlog && { backlog: source.backlog.bind(source) }),
    ...(source.settledRecords && { settledRecords: source.settledRecords.bind(source) }),
    ...(source.readAgain && { readAgain: (...asked) => line.withdraw(source.readAgain!(...asked)) }),
  };
}

/** Decodes one delivery at a time. Keys are not known before that, so none may pass one that waits for its registry. */
class DecodingLine {
  readonly #source: Source;
  readonly #waiting = new Set<Delivery>();
  readonly #wholeOf = new Map<Delivery, Whole>();
  readonly #stopping = new AbortController();
  #turn: Promise<void> = Promise.resolve();
  #interrupt: () => void = ignore;

  constructor(source: Source) {
    this.#source = source;
  }

  deliver(intake: Intake, deliveries: readonly Delivery[]): Promise<void> {
    if (this.#waiting.size === 0 && !deliveries.some(({ received }) => isUndecoded(received)))
      return intake.deliver(deliveries);
    for (const delivery of deliveries) this.#waiting.add(delivery);
    return (this.#turn = this.#turn.then(async () => {
      for (const delivery of deliveries) await this.#handOver(intake, delivery);
    }));
  }

  end(intake: Intake, error: Error | undefined): void {
    if (error !== undefined || this.#waiting.size === 0) intake.end(error);
    else void this.#turn.then(() => intake.end());
  }

  settle(settlements: readonly Settled[]): Promise<void> {
    if (this.#wholeOf.size === 0) return this.#source.settle(settlements);
    return this.#source.settle(settlements.flatMap((settled) => this.#settlePart(settled)));
  }

  /** Returns the source's own deliveries: those behind these parts, and those that wait. */
  inHand(parts: readonly Delivery[]): readonly Delivery[] {
    return [...new Set(parts.map((part) => this.#wholeOf.get(part)?.delivery ?? part)), ...this.#waiting];
  }

  /** Not every broker counts messages that it has delivered. */
  lag(told: number | undefined): number | undefined {
    return this.#waiting.size === 0 ? told : Math.max(told ?? 0, this.#waiting.size);
  }

  /** The source reads these again. Returns what the run has of them. */
  withdraw(deliveries: readonly Delivery[]): readonly Delivery[] {
    void this.#release(deliveries);
    const again = new Set(deliveries);
    const parts = [...this.#wholeOf].flatMap(([part, whole]) => (again.has(whole.delivery) ? [part] : []));
    return [...deliveries, ...parts];
  }

  async stop(): Promise<void> {
    this.#abort();
    await this.#source.stop();
    await this.#release([...this.#waiting]);
  }

  close(): Promise<void> {
    this.#abort();
    return this.#source.close();
  }

  #abort(): void {
    this.#stopping.abort();
    this.#interrupt();
  }

  #isWanted(delivery: Delivery): boolean {
    return this.#waiting.has(delivery) && !this.#stopping.signal.aborted;
  }

  async #handOver(intake: Intake, delivery: Delivery): Promise<void> {
    const messages = await this.#decode(intake, delivery);
    if (messages === undefined || !this.#isWanted(delivery)) return;
    this.#waiting.delete(delivery);
    if (messages.length === 0) return this.#tell([[delivery, { kind: "ack" }]]);
    const whole: Whole = { delivery, open: messages.length, ending: { kind: "ack" } };
    const parts = messages.map((received): Delivery => ({ ...delivery, received }));
    for (const part of parts) this.#wholeOf.set(part, whole);
    await intake.deliver(parts);
  }

  /** Tries until the decoder answers. Resolves with `undefined` if the delivery is not wanted any more. */
  async #decode(intake: Intake, delivery: Delivery): Promise<readonly Received[] | undefined> {
    for (let failures = 1; this.#isWanted(delivery); failures++) {
      try {
        return await new Promise<readonly Received[] | undefined>((resolve, reject) => {
          this.#interrupt = () => resolve(undefined);
          decodeAll([delivery.received]).then(resolve, reject);
        });
      } catch (error) {
        intake.warn(
          "The decoder cannot work now, so messages wait and use up no attempts",
          (error as Error).cause ?? error,
        );
        const { signal } = this.#stopping;
        await sleep(delayAfter(delays, failures, Math.random), undefined, { signal }).catch(ignore);
      }
    }
    return undefined;
  }

  /** The whole delivery comes again if any part of it must. The inbox recognizes the parts that were applied. */
  #settlePart([part, settlement]: Settled): readonly Settled[] {
    const whole = this.#wholeOf.get(part);
    if (whole === undefined) return [[part, settlement]];
    this.#wholeOf.delete(part);
    if (weightOf(settlement) > weightOf(whole.ending)) whole.ending = settlement;
    return --whole.open === 0 ? [[whole.delivery, whole.ending]] : [];
  }

  #release(deliveries: readonly Delivery[]): Promise<void> {
    const waiting = deliveries.filter((delivery) => this.#waiting.delete(delivery));
    return this.#tell(waiting.map((delivery) => [delivery, { kind: "release" }]));
  }

  async #tell(settlements: readonly Settled[]): Promise<void> {
    try {
      if (settlements.length > 0) await this.#source.settle(settlements);
    } catch {
      // The broker delivers them again.
    }
  }
}

function weightOf(settlement: Settlement): number {
  if (settlement.kind === "ack") return settlement.quarantined === true ? 1 : 0;
  return settlement.kind === "release" ? 2 : 3 + settlement.afterMs;
}
