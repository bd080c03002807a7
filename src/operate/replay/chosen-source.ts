import { setTimeout as pause } from "node:timers/promises";
import { isRejected, type Message } from "../../message/message.ts";
import { needingDecision } from "../../message/needs-decision.ts";
import { asReplayed } from "../../message/stored-webhook.ts";
import { decodingSource } from "../../inbox/run/decoding-source.ts";
import type { Delivery, Intake, Source } from "../../inbox/source.ts";
import type { Choice, Chooser } from "./choose.ts";
import { wrappedSource } from "./wrapped-source.ts";

export interface ChosenSourceOptions {
  readonly choose: Chooser;
  /** Called before a message is delivered or left out. */
  readonly onChoice: (choice: Choice, message: Message) => void;
}

const retryMs = 1_000;

/** The source, but it only delivers what a replay's policy chooses, and acknowledges the rest. */
export function chosenSource(given: Source, { choose, onChoice }: ChosenSourceOptions): Source {
  const source = decodingSource(given);
  const stopping = new AbortController();

  /** Waits while the database is away. Empty if the replay stops in the meantime. */
  async function choicesOf(messages: readonly Message[], intake: Intake): Promise<readonly Choice[]> {
    while (!stopping.signal.aborted) {
      try {
        return await choose(messages);
      } catch (error) {
        intake.warn("The ledger of the original consumer cannot be read", error);
        await pause(retryMs, undefined, { signal: stopping.signal }).catch(() => undefined);
      }
    }
    return [];
  }

  async function acknowledge(intake: Intake, deliveries: readonly Delivery[]): Promise<void> {
    try {
      await source.settle(deliveries.map((delivery) => [delivery, { kind: "ack" }]));
    } catch (error) {
      // The broker delivers these again, and they are left out again.
      intake.warn("Messages that the replay leaves out were not acknowledged", error);
    }
  }

  async function deliver(intake: Intake, deliveries: readonly Delivery[]): Promise<void> {
    const messages = deliveries.flatMap(({ received }) => (isRejected(received) ? [] : [received]));
    const choices = messages.length === 0 ? [] : await choicesOf(messages, intake);
    if (stopping.signal.aborted) return;
    const skipped: Delivery[] = [];
    let next = 0;
    const chosen = deliveries.filter((delivery) => {
      // Unreadable messages go to quarantine, where people see them.
      if (isRejected(delivery.received)) return true;
      const choice = choices[next++]!;
      onChoice(choice, delivery.received);
      const isOld = choice === "known-or-late" || choice === "repaired-and-late";
      const isRepaired = choice === "repaired" || choice === "repaired-and-late";
      // The year 1970 is before any horizon. The source must get the same object back, so it is changed in place.
      if (isOld) Object.assign(delivery, { brokerTime: 0 });
      const marked = asReplayed(delivery.received);
      const received =
        isRepaired && !isRejected(marked) ? needingDecision(marked, intake.facts.consumer) : marked;
      if (received !== delivery.received) Object.assign(delivery, { received });
      if (choice === "take" || isOld || isRepaired) return true;
      skipped.push(delivery);
      return false;
    });
    if (skipped.length > 0) await acknowledge(intake, skipped);
    if (chosen.length > 0) await intake.deliver(chosen);
  }

  // One after another, so that neither later deliveries nor the end pass one that waits for the ledger.
  let turn: Promise<void> = Promise.resolve();
  return wrappedSource(source, {
    start: (intake) =>
      source.start({
        ...intake,
        deliver: (deliveries) => (turn = turn.then(() => deliver(intake, deliveries))),
        end: (error) => (error === undefined ? void turn.then(() => intake.end()) : intake.end(error)),
      }),
    async stop() {
      stopping.abort();
      await source.stop();
    },
  });
}
