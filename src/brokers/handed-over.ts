import type { Delivery, Intake, Settlement } from "../inbox/source.ts";
import { ignore } from "../errors.ts";
import type { Received } from "../message/message.ts";
import { DelayedEntries } from "./delayed-entries.ts";

/** Where an item, such as a line, starts in its input, and how much memory it takes. */
export interface Place {
  readonly start: number;
  readonly bytes: number;
}

interface Item extends Place {
  /** How many of its messages are not settled. */
  open: number;
}

interface Part {
  readonly item: Item;
  readonly received: Received;
}

/**
 * The items that a source without a broker has handed over, until all their messages are settled. Messages to retry are kept
 * here, and handed over again.
 */
export class HandedOver {
  readonly #intake: Intake;
  // Items are added in the order of the input, and a Set keeps it, so the first one is the earliest.
  readonly #items = new Set<Item>();
  readonly #inHand = new Map<Delivery, Part>();
  readonly #delayed = new DelayedEntries<Part>((part) => this.#deliverAgain(part, true));
  #bytes = 0;
  #stopped = false;
  #wake: () => void = ignore;

  constructor(intake: Intake) {
    this.#intake = intake;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  /** How many items are not settled. */
  get count(): number {
    return this.#items.size;
  }

  /** How much memory the items take. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Where the first item starts that is not settled, or `undefined` if there is none. */
  first(): number | undefined {
    return this.#items.values().next().value?.start;
  }

  /** Adds an item, and returns the deliveries to hand over. */
  add(place: Place, messages: readonly Received[], redelivered: boolean): readonly Delivery[] {
    if (messages.length === 0) return [];
    const item: Item = { ...place, open: messages.length };
    this.#items.add(item);
    this.#bytes += item.bytes;
    return messages.map((received) => this.#deliveryOf({ item, received }, redelivered));
  }

  settle(settlements: readonly (readonly [Delivery, Settlement])[]): void {
    for (const [delivery, settlement] of settlements) this.#settle(delivery, settlement);
    this.#wake();
  }

  /** Resolves when something is settled, or `stop` is called. */
  changed(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  /** Ends the run when `reading` is done, with an error if it failed. After a stop, it ends nothing. Never rejects. */
  async endAfter(reading: Promise<void>): Promise<void> {
    let failure: Error | undefined;
    try {
      await reading;
    } catch (error) {
      failure = error instanceof Error ? error : new Error(String(error));
    }
    if (!this.#stopped) this.#intake.end(failure);
  }

  /** Hands nothing over again. Messages that are not settled stay so, and the next run reads them again. */
  stop(): void {
    this.#stopped = true;
    this.#delayed.remove();
    this.#wake();
  }

  #settle(delivery: Delivery, settlement: Settlement): void {
    const part = this.#inHand.get(delivery);
    if (part === undefined) return;
    this.#inHand.delete(delivery);
    switch (settlement.kind) {
      case "ack":
        part.item.open--;
        if (part.item.open === 0 && this.#items.delete(part.item)) this.#bytes -= part.item.bytes;
        return;
      case "release":
        return this.#deliverAgain(part, delivery.redelivered);
      case "retry":
        if (!this.#stopped) this.#delayed.add(part, settlement.afterMs);
    }
  }

  #deliveryOf(part: Part, redelivered: boolean): Delivery {
    const delivery: Delivery = { received: part.received, redelivered };
    this.#inHand.set(delivery, part);
    return delivery;
  }

  #deliverAgain(part: Part, redelivered: boolean): void {
    if (!this.#stopped) void this.#intake.deliver([this.#deliveryOf(part, redelivered)]);
  }
}
