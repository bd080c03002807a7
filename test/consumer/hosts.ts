// The ways to run a consumer. A scenario cannot tell them apart.
import { setTimeout as sleep } from "node:timers/promises";
import type { Consumer } from "../../src/index.ts";
import { quietly } from "./support.ts";

export interface Host {
  /** Does one step of a scenario with the consumer, as the process that exists now. */
  step<Result>(act: (consumer: Consumer) => Promise<Result>): Promise<Result>;
  /** Lets the consumer do what is due. */
  work(): Promise<void>;
  close(): Promise<void>;
}

const momentMs = 150;

/** Each call of `define` stands for a new process: it shares nothing but the database. */
export const hosts: Readonly<Record<string, (define: () => Consumer) => Promise<Host>>> = {
  async "a lasting service"(define) {
    const consumer = define();
    await consumer.start(quietly);
    return {
      step: (act) => act(consumer),
      work: () => sleep(momentMs),
      close: () => consumer.close(),
    };
  },

  async "runDue alone"(define) {
    const step: Host["step"] = async (act) => {
      await using consumer = define();
      return await act(consumer);
    };
    const work = async () => {
      await step((consumer) => consumer.runDue({ timeLimitMs: 120_000 }));
      await sleep(momentMs);
    };
    return { step, work, close: async () => undefined };
  },

  async "a restart after each step"(define) {
    const run: Host["step"] = async (act) => {
      await using consumer = define();
      await consumer.start(quietly);
      return await act(consumer);
    };
    // Each process lives longer than the one before, so that a slow machine gets its work done too.
    let lives = 0;
    return {
      step: (act) => ((lives = 0), run(act)),
      work: () => run(() => sleep(++lives * momentMs)),
      close: async () => undefined,
    };
  },
};
