import type { MessageInput } from "../message/message.ts";
import { chunksOf } from "../util/in-parallel.ts";
import type { Play } from "./play.ts";

/** Something that happens to messages in production. Afterwards all tables must hold what they hold when each message comes once. */
export interface CaseKind {
  /** What must hold, as the name of a test. */
  readonly name: string;
  readonly play: (play: Play) => Promise<void>;
  /** Said if the tables differ: what is wrong, and how to fix it. */
  readonly problem: string;
  readonly fix: string;
}

/** Each message once, one after another. */
export const inTurn = (play: Play): Promise<void> => play.deliver([play.messages]);

async function crashAtEach(play: Play, when: "before" | "after"): Promise<void> {
  for (const message of play.messages) {
    await play.crash(message, when);
    await play.deliver([[message]]);
  }
}

/** Messages with the same key stay in order. A message without a key has no order. */
function byKey(messages: readonly MessageInput[]): readonly (readonly MessageInput[])[] {
  const lists = Map.groupBy(messages, ({ id, key }) => (key === undefined ? `id ${id}` : `key ${key}`));
  return [...lists.values()];
}

const copies = 8;
const mostAtOnce = 16;

const useIds =
  "Let the inbox recognise copies (protect: ids(), the default), and write only through what the handler receives, such as tx.";

export const cases = {
  "same-result": {
    name: "the same messages have the same result twice",
    play: inTurn,
    problem:
      "A second run of the same messages ends differently, so the handler uses something beside the messages and its tables.",
    fix: "Keep no state in memory, and use no random values. The inbox recognises copies by itself.",
  },
  redelivery: {
    name: "a message that is delivered again changes nothing",
    async play(play) {
      await inTurn(play);
      await inTurn(play);
    },
    problem: "A message that is delivered again changes the tables again.",
    fix: useIds,
  },
  "crash-before-commit": {
    name: "a crash before the commit loses nothing and repeats nothing",
    play: (play) => crashAtEach(play, "before"),
    problem: "After a crash before the commit, the next delivery does not put everything right.",
    fix: "Write only through what the handler receives, such as tx, and keep nothing in memory.",
  },
  "crash-after-commit": {
    name: "a crash between the commit and the acknowledgement repeats nothing",
    play: (play) => crashAtEach(play, "after"),
    problem:
      "After a crash between the commit and the acknowledgement, the next delivery changes the tables again.",
    fix: useIds,
  },
  copies: {
    name: "eight copies at once count as one message",
    play: (play) => play.deliver(Array.from({ length: copies }, () => play.messages)),
    problem: "Copies of a message that arrive at the same time count more than once.",
    fix: useIds,
  },
  "at-once": {
    name: "different messages at once do not overwrite each other",
    async play(play) {
      for (const lists of chunksOf(byKey(play.messages), mostAtOnce)) await play.overlap(lists);
    },
    problem: "Messages that are handled at the same time overwrite each other's changes.",
    fix: 'Read rows with "select … for update" before you change them, or change them in one statement: set balance = balance + $1. To insert a row only once, use a unique index and "on conflict".',
  },
  "one-transaction": {
    name: "many messages in one transaction have the same result as one by one, if you ask for sharing",
    play: (play) =>
      play.deliver([play.messages.map((message) => ({ key: message.id, ...message }))], { together: true }),
    problem: "Messages that share a transaction have another result than one by one.",
    fix: 'An "update … from" changes each row only once: add up the messages of a row first. Do not rely on now() or temporary tables either, because they are the same for all messages of a transaction. Or set transactions: "own".',
  },
  "another-order": {
    name: "another order of the messages has the same result",
    async play(play) {
      // From the last to the first, but each key keeps its order.
      const left = new Map(byKey(play.messages).map((list) => [list[0]!.key ?? list[0]!.id, [...list]]));
      await play.deliver([
        play.messages.toReversed().map((message) => left.get(message.key ?? message.id)!.shift()!),
      ]);
    },
    problem:
      "The result depends on the order of the messages, and only messages with the same key come in order.",
    fix: "Give messages that belong together the same key, or compare versions: protect: versions(…).",
  },
} satisfies Readonly<Record<string, CaseKind>>;

export type CaseId = keyof typeof cases | "outside";
