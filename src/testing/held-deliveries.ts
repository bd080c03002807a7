import { hasCode } from "../errors.ts";
import type { Processed } from "../message/outcome.ts";
import { onlyValue, query } from "../store/connection.ts";
import type { UsedConsumers } from "./used-consumers.ts";
import type { Tried } from "./waiting-rows.ts";

/** Whether a delivery is settled. If not: why, and when its broker or sender would repeat it. */
export type Answer = Pick<Processed, "settle" | "retryAfterMs"> & Pick<Tried, "error">;

/** A delivery that has failed. The counts leave out its first failure. */
interface Held extends Tried {
  /** Later deliveries with the same `line` wait for it. */
  readonly line?: string | undefined;
  /** Stores it for a worker. Missing for a webhook, whose route has stored a copy. */
  readonly accept?: () => Promise<unknown>;
  readonly again: () => Promise<Answer>;
  readonly dueAt: number;
}

const attemptsSql = "select count(digest)::int from inbox.attempt where not starts_with(queue, '>')";

/** The deliveries that their brokers or senders would repeat. */
export class HeldDeliveries {
  readonly #used: UsedConsumers;
  readonly #held = new Set<Held>();

  constructor(used: UsedConsumers) {
    this.#used = used;
  }

  /** Keeps a delivery, unless its first answer has settled it. */
  hold(
    { settle, retryAfterMs: dueInMs = 0 }: Answer,
    delivery: Pick<Held, "again" | "line" | "accept">,
  ): void {
    const untried = { attempts: 0, freeTries: 0, isInOutage: false };
    if (settle !== "ack")
      this.#held.add({ ...delivery, dueInMs, dueAt: this.#used.clock.now() + dueInMs, ...untried });
  }

  /** Returns the first delivery of each line. */
  firsts(): readonly Held[] {
    const lines = Map.groupBy(this.#held, (one) => one.line ?? one);
    return [...lines.values()].map(([one]) => ({ ...one!, dueInMs: one!.dueAt - this.#used.clock.now() }));
  }

  /** Repeats deliveries, unless an earlier one of their line stays unsettled. Resolves with how many are settled. */
  async repeat(which: "due" | "all"): Promise<number> {
    const all = [...this.#held];
    const blocked = new Set<unknown>();
    for (const one of all) {
      if (!blocked.has(one.line ?? one) && (which === "all" || one.dueAt <= this.#used.clock.now()))
        await this.#try(one);
      if (this.#held.has(one)) blocked.add(one.line ?? one);
    }
    return all.filter((one) => !this.#held.has(one)).length;
  }

  /** Stores the messages that have a key, as a service does with a broker's failed message. */
  async store(): Promise<void> {
    for (const one of this.#held) {
      if (one.line === undefined) continue;
      await one.accept?.();
      this.#held.delete(one);
    }
  }

  async #try(one: Held): Promise<void> {
    const before = await this.#attempts();
    const answer = await one.again().catch((error: unknown): Answer => ({ settle: "retry", error }));
    if (answer.settle === "ack") return void this.#held.delete(one);
    // A webhook's response does not tell whether it has used an attempt.
    const counts = (await this.#attempts()) !== before;
    Object.assign(one, {
      error: answer.error ?? "It is busy.",
      dueAt: this.#used.clock.now() + (answer.retryAfterMs ?? one.dueInMs),
      attempts: one.attempts + Number(counts),
      freeTries: counts ? 0 : one.freeTries + 1,
      isInOutage: !counts && !hasCode(answer.error, "handler-deferred"),
    });
  }

  async #attempts(): Promise<string> {
    const stores = await this.#used.stores();
    return (await Promise.all(stores.map((store) => onlyValue<number>(query(store, attemptsSql))))).join();
  }
}
