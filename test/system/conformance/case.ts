import { setTimeout as sleep } from "node:timers/promises";
import { assertAccount, type Account, type Expected } from "./account.ts";
import type { Draft, Stage } from "./stage.ts";
import type { CaseName, Needs } from "./subject.ts";

/** One test of the suite. */
export interface Case {
  readonly name: CaseName;
  /** The test's name, a sentence. */
  readonly title: string;
  readonly needs?: Omit<Needs, "name" | "variant">;
  /** Rejects where the source breaks a promise. */
  readonly play: (stage: Stage) => Promise<void>;
}

/** Waits until everything is settled, ends the consumers and checks the account. */
export async function finish(stage: Stage, expected: Expected = {}): Promise<Account> {
  await stage.settled();
  const taken = await stage.close();
  assertAccount(taken, expected);
  return taken;
}

/** `count` messages over `keys` keys, in turn. */
export function drafts(name: string, count: number, keys: number, more: Partial<Draft> = {}): Draft[] {
  return Array.from({ length: count }, (_, i) => ({ id: `${name}${i}`, key: `k${i % keys}`, ...more }));
}

const feedEveryMs = 100;

/** Publishes one round of messages after the other. */
export interface Feed {
  /** Publishes one round now. */
  more(): Promise<void>;
  /** Publishes rounds until the promise resolves, so that a consumer that joins finds work. */
  until(joined: Promise<unknown>): Promise<void>;
}

/** `until` waits while the broker holds more than `mostWaiting` messages. Otherwise, a slow machine would never catch up. */
export function createFeed(
  stage: Stage,
  mostWaiting: number,
  publish: (round: number) => Promise<void>,
): Feed {
  let round = 0;
  const more = (): Promise<void> => publish(round++);
  return {
    more,
    async until(joined) {
      const hasJoined = joined.then(() => true);
      // It may reject while a round is published. The race below reports that.
      hasJoined.catch(() => undefined);
      do {
        if ((await stage.place.unsettled()) <= mostWaiting) await more();
      } while (!(await Promise.race([hasJoined, sleep(feedEveryMs, false)])));
    },
  };
}
