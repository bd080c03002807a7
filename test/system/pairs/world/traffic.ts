// What the senders do. It is the same in every case.
import { setTimeout as sleep } from "node:timers/promises";
import { unreachable, type Answer, type Letter } from "./journal.ts";
import type { World } from "./world.ts";

/** How long a sender waits for an answer before it sends the next letter of the key. */
const nextLetterMs = 1_200;
const [burstLetters, burstCopies] = [20, 6];

/** Delivers a letter once. Resolves with the answer, or after a short time without it. */
export const send = (world: World, letter: Letter): Promise<unknown> =>
  Promise.race([deliver(world, letter), sleep(nextLetterMs)]);

/** Waits for a condition, or gives up in silence. */
export async function waitFor(condition: () => boolean, limitMs: number): Promise<void> {
  for (let waitedMs = 0; waitedMs < limitMs && !condition(); waitedMs += 20) await sleep(20);
}

/** Delivers a letter once, and waits for the answer. */
export async function deliver(world: World, letter: Letter, carry = world.way.deliver): Promise<void> {
  const { journal, fleet, inFlight } = world;
  const { phase, seconds } = journal;
  const delivery = {
    letter,
    type: world.has("decode-json-values") ? JSON.stringify(letter.type) : letter.type,
    phase,
    seconds,
    sentAt: journal.note(`${letter.id} is sent`),
    answeredAt: Infinity,
  };
  journal.deliveries.push(delivery);
  const replica = fleet.next();
  const threw = (error: unknown): Answer => ({ ...unreachable, status: "an error", body: String(error) });
  const answering = replica ? carry(replica, delivery).catch(threw) : Promise.resolve(unreachable);
  inFlight.add(answering);
  const answer = await answering;
  inFlight.delete(answering);
  Object.assign(delivery, {
    answer,
    waitedSeconds: journal.seconds - seconds,
    answeredAt: journal.note(`${letter.id} gets ${answer.status} ${answer.body?.slice(0, 200) ?? ""}`),
  });
  if (journal.deliveriesOf(letter).find((one) => one.phase === phase) === delivery)
    journal.fact(`status in the phase ${phase}`, answer.status, letter);
}

/** Sends the letters of each key one after the other, and the keys side by side. */
export async function sendAll(world: World, letters: readonly Letter[], how = send): Promise<void> {
  const ofKey = async (key: string): Promise<void> => {
    for (const letter of letters) if (letter.key === key) await how(world, letter);
  };
  await Promise.all([...new Set(letters.map(({ key }) => key))].map(ofKey));
}

/** The sender has got an answer after which it does not send the letter again. */
export const isAnswered = ({ journal, way }: World, letter: Letter): boolean =>
  journal
    .deliveriesOf(letter)
    .some(({ answer }) => answer?.isTaken || (answer?.status === "403" && way.commitsRefusal));

/** Repeats what has no answer yet. A sender that does not repeat is only made to if it has reached nobody. */
export async function repeat(world: World, letters: readonly Letter[]): Promise<void> {
  const isDue = (letter: Letter): boolean =>
    !isAnswered(world, letter) &&
    !world.journal.deliveriesOf(letter).some(({ answer }) => answer?.status === "422") &&
    (world.way.repeats || world.journal.deliveriesOf(letter).every(({ answer }) => answer === unreachable));
  for (let round = 0; round < 4 && letters.some(isDue); round++) {
    if (round > 0) await sleep(600 * round);
    await sendAll(world, letters.filter(isDue), deliver);
  }
}

/** Whether the service applies refunds now. The handler `ignores` takes them at the latest when they are resent. */
export const takesRefunds = (world: World): boolean =>
  world.release.takesRefunds || (world.has("ignores") && world.journal.phase === "settled");

/** The handler `ignores` gets a refund during the events too. */
const refundFor = (world: World, id: string): readonly Letter[] =>
  world.has("ignores") ? [world.journal.write(id, "b", "refund")] : [];

/** An ordinary day, with a failure and its repeat. */
export async function sendBefore(world: World): Promise<void> {
  const { journal } = world;
  const letters = [
    journal.write("a1", "a"),
    // With `versions()`, a later letter of its key would leave nothing to apply.
    ...(world.has("history-apply", "ignores")
      ? [journal.write("refund", world.has("versions") ? "r" : "a", "refund")]
      : []),
    journal.write("b1", "b", "flaky"),
    journal.write("a2", "a"),
    journal.write("j1", "j", "flaky", "jane"),
    journal.write("j2", "j", "plain", "jane"),
  ];
  await sendAll(world, letters, deliver);
  await repeat(world, letters);
}

/** Many changes of one object, some of other objects, and an earlier letter again. */
export async function sendDuring(world: World): Promise<void> {
  const { journal } = world;
  await sendAll(world, [
    ...[3, 4, 5, 6, 7, 8, 9, 10].map((n) => journal.write(`a${n}`, "a")),
    journal.letters.find(({ id }) => id === "b1")!,
    ...refundFor(world, "refund2"),
    journal.write("b2", "b"),
    journal.write("c1", "c"),
    journal.write("d1", "d"),
    journal.write("large", "l", "large"),
  ]);
  // The first refused letter of a key comes again, and one that is stored behind others.
  const refused = journal.letters.filter(({ id }) => id === "a3" || id === "a10");
  if (world.has("refuses") && world.isHttp) await sendAll(world, refused);
}

/** More changes, for an event that the other one has held back. */
export async function sendAgain(world: World): Promise<void> {
  await sendAll(world, [
    ...refundFor(world, "refund3"),
    ...[..."aabcdf"].map((key, n) => world.journal.write(`again${n}`, key)),
  ]);
}

/** The next changes come at once, and one more when the work on their key has begun again. One other letter keeps failing. */
export async function sendAfter(world: World): Promise<void> {
  const { journal } = world;
  const earlierRuns = journal.runs.length;
  const letters = [
    journal.write("a11", "a"),
    journal.write("b3", "b"),
    journal.write("e1", "e"),
    journal.write("stubborn", "s", "stubborn"),
  ];
  await sendAll(world, letters);
  const hasBegun = () => journal.runs.slice(earlierRuns).some(({ letter }) => letter.key === "a");
  await waitFor(hasBegun, 3_000);
  await sendAll(world, [journal.write("a12", "a"), journal.write("e2", "e")]);
}

/** The senders come back. They have given up on some letters, unless the broker or the caller's own code holds it. */
export async function sendRepeats(world: World): Promise<void> {
  const givesUp = ({ id }: Letter): boolean =>
    world.isHttp && ["a5", "a9", "b3", "d1", "again1"].includes(id);
  await repeat(
    world,
    world.journal.letters.filter((letter) => !givesUp(letter)),
  );
}

/** Ordinary traffic goes on, with a letter for each replica. */
export async function sendOthers(world: World): Promise<void> {
  await sendAll(world, world.journal.writeExtra("other", world.host.replicas));
}

/** Each letter that was answered comes once more. */
export async function sendDuplicates(world: World): Promise<void> {
  const isRepeated = (letter: Letter): boolean =>
    isAnswered(world, letter) &&
    !["refund", "erases", "old", "extra", "series"].includes(letter.trait) &&
    // Only its id tells that it was repaired.
    (letter.trait !== "faulty" || world.has("ids"));
  await sendAll(world, world.journal.letters.filter(isRepeated), deliver);
  // Their ids must still be free. A resend must not make up for `history apply`.
  const refunds = world.journal.letters.filter(({ trait }) => trait === "refund");
  if (!world.has("history-apply")) await sendAll(world, refunds, deliver);
}

/** Sends the letters that `burst` repeats, each with its own key. */
export async function prepareBurst(world: World): Promise<void> {
  await sendAll(world, world.journal.writeExtra("many", burstLetters), deliver);
}

/** Many letters come again at once, each several times. */
export async function burst(world: World): Promise<void> {
  const letters = world.journal.letters.filter(({ id }) => id.startsWith("many"));
  const copies = Array.from({ length: burstCopies }, () => letters).flat();
  await Promise.all(copies.map((letter) => send(world, letter)));
}
