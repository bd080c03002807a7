import type { Client } from "pg";
import type { MessageInput } from "../message/message.ts";
import { showValue } from "../util/show-value.ts";
import { noJit } from "../store/connection.ts";
import { untilAtRest } from "./at-rest.ts";
import type { Answer, Consumer, Deliveries, Report } from "./consumer.ts";
import type { FaultProxy } from "./fault-proxy.ts";
import type { OutsideCall } from "./outside-calls.ts";

/** What a case can do with the messages, in a database of its own. */
export interface Play {
  readonly messages: readonly MessageInput[];
  /** Delivers lists of messages again and again, until all of them are acknowledged. Rejects if one never is. */
  deliver(lists: Deliveries["lists"], how?: Pick<Deliveries, "together" | "slowed">): Promise<void>;
  /** Delivers a message, and crashes when its transaction commits: before the server gets the COMMIT, or before it answers. */
  crash(message: MessageInput, when: "before" | "after"): Promise<void>;
  /**
   * Delivers like `deliver`, so that the lists really overlap. No transaction commits until the first message of each list has got as far
   * as it can. Later messages meet because the network is slow.
   */
  overlap(lists: Deliveries["lists"]): Promise<void>;
}

/** The handler failed where it should not. The message is a sentence for people. */
export class HandlerFailed extends Error {
  override readonly name = "HandlerFailed";
}

export interface PlayParts {
  readonly consumer: Consumer;
  readonly network: FaultProxy;
  readonly messages: readonly MessageInput[];
  readonly url: string;
  /** A connection to the same database that does not go through `network`. */
  readonly client: Client;
  /** Gets the ids of applied messages, in their order. */
  readonly applied: string[];
  readonly outside: OutsideCall[];
}

const final = new Set<Answer["outcome"]>(["applied", "duplicate", "superseded"]);
const mostRounds = 3;
/** Long enough that messages meet also on a busy machine. Many messages have many chances. */
const latencyFor = (count: number): number => (count > 20 ? 5 : 20);

export function createPlay({ consumer, network, messages, url, client, applied, outside }: PlayParts): Play {
  network.spared = storesOwn;

  async function once(deliveries: Omit<Deliveries, "url">): Promise<Report> {
    const report = await consumer.deliver({ ...deliveries, url });
    applied.push(...report.applied);
    outside.push(...report.outside);
    return report;
  }

  /** A client may commit a transaction of its own when it opens. That must be over before a fault waits for a commit. */
  const connect = (count: number): Promise<Report> =>
    once({ lists: Array.from({ length: count }, () => []) });

  const play: Play = {
    messages,
    async deliver(lists, how = {}) {
      let open = lists;
      for (let rounds = 0; open.length > 0;) {
        const { answers } = await once({ lists: open, ...how });
        const settled = (list: number, at: number): boolean => answers[list]![at]!.settle === "ack";
        for (const [i, list] of open.entries())
          for (const [j, message] of list.entries()) refuseFailure(message, answers[i]![j]!);
        const left = open
          .map((list, i) => list.filter((_, j) => !settled(i, j)))
          .filter(({ length }) => length > 0);
        rounds = left.flat().length < open.flat().length ? 0 : rounds + 1;
        if (rounds === mostRounds) {
          const at = answers[0]!.findIndex(({ error }) => error !== undefined);
          throw failure(open[0]![Math.max(at, 0)]!, answers[0]![Math.max(at, 0)]!);
        }
        open = left;
      }
    },
    async crash(message, when) {
      // A process takes half a second to start, so only the last crash is the end of one. The others cut the connection.
      const crash = (): void => {
        if (message === messages.at(-1)) consumer.kill();
      };
      await connect(1);
      if (when === "before") network.cutBefore(commit, crash);
      else network.dropReplyTo(commit, crash);
      await once({ lists: [[message]] });
      network.heal();
    },
    async overlap(lists) {
      await connect(lists.length);
      network.latencyMs = latencyFor(messages.length);
      const commits = network.holdFrom(commit);
      const delivered = play.deliver(lists, { slowed: true });
      try {
        await Promise.race([delivered, commits.begun.then(() => untilAtRest(client, commits))]);
        commits.release();
        await delivered;
      } finally {
        commits.release();
        network.latencyMs = 0;
      }
    },
  };
  return play;
}

/** The text of a statement ends with a NUL. */
const commit = /commit;?\0/i;
/** Transactions without a handler, such as the look for a pause. A fault at their commit would prove nothing. */
const storesOwn = { from: noJit, to: /(?:commit|rollback);?\0/i };

function refuseFailure(message: MessageInput, answer: Answer): void {
  if (answer.endless || (answer.settle === "ack" && !final.has(answer.outcome)))
    throw failure(message, answer);
}

function failure({ id }: MessageInput, { error = "it was never acknowledged" }: Answer): HandlerFailed {
  const hint = /(?:relation|type|function) .* does not exist/.test(error)
    ? " Create it in prepare, through the pool or the URL that prepare gets."
    : "";
  return new HandlerFailed(
    `The handler fails for the message ${showValue(id)}: ${error.replace(/\.?$/, ".")}${hint}`,
  );
}
