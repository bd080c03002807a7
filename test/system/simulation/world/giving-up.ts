// A sender that tries once or twice, and then never again. What a route has verified is then the inbox's to keep.
import type { Random } from "../../../../examples/demo/random.ts";
import { unkeptRefusal } from "../check/excuses.ts";
import { givenUpPromise } from "../check/safety.ts";
import { isDone, openMessages, viewOf } from "../check/view.ts";
import { consumer, now } from "../protocol.ts";
import type { Sent } from "./journal.ts";
import { prepare, sendAlike } from "./producer.ts";
import { transmitAll, triesOf } from "./senders.ts";
import { goodTraffic, waitingIds, waitingRows } from "./settle.ts";
import type { World } from "./world.ts";

/** The longest wait of a copy, which is the wait for a broken handler. */
const longestWaitMs = 240_000;

/** Finds the webhooks that a route has refused although it could keep them, and checks that it has. Nobody sends them again. */
export async function checkGivenUp(world: World): Promise<void> {
  const { journal, clock } = world;
  const givenUp = [...journal.sent.values()].filter(
    (sent) =>
      sent.isAbandoned &&
      sent.acknowledgedAt === undefined &&
      sent.refusals?.some((refusal) => unkeptRefusal(journal, sent, refusal).length === 0),
  );
  if (givenUp.length === 0) return;
  // The queue is read first, because a message leaves it with its booking.
  const [rows, waiting] = [await waitingRows(world, { consumer }), await waitingIds(world)];
  const view = await viewOf(world, false);
  for (const sent of givenUp) {
    const { id } = sent.body;
    const isKept = waiting.has(id) || isDone(view, sent);
    journal.expect(givenUpPromise, isKept, "its sender has given up, and it is nowhere", id);
    // A webhook that has used up its attempts is retried for days.
    const { dueAt } = rows.find((row) => row.messageId === id && row.code !== "webhook-failing") ?? {};
    if (dueAt !== undefined)
      journal.expect(
        "a webhook whose sender has given up is due within minutes",
        dueAt.getTime() <= clock.now() + longestWaitMs,
        `it is due at ${dueAt.toISOString()}`,
        id,
      );
    // A lost webhook is sent again, so that the history can end. All later checks treat a kept one as acknowledged.
    if (!isKept) sent.refusals = [];
    else Object.assign(sent, { isAbandoned: false, isLeftToUs: true, acknowledgedAt: now() });
    journal.note(`the sender of ${id} has given up`, id);
  }
}

/** Sends webhooks that fail until their sender has given up, and then the message that some of them need. Their copies stay as a backlog. */
export async function giveUp(world: World, random: Random): Promise<string | undefined> {
  if (world.paused || world.broken) return undefined;
  await world.ready();
  const messages: Sent[] = [];
  const cause = prepare(world, random, "orders", {});
  const { id: needs, tenant } = cause.body;
  // Sound webhooks in between keep the handler from counting as broken.
  for (const nature of [
    "premature",
    "sound",
    "hesitant",
    "premature",
    "sound",
    "fragile",
    "stubborn",
  ] as const) {
    const parts = nature === "premature" ? { needs, tenant } : {};
    messages.push(...(await sendAlike(world, random, 3, { way: "http", nature, ...parts })));
    await world.eventually("a request is answered", () => {
      const open = messages.find(
        (sent) => triesOf(world, sent) < Infinity && sent.acknowledgedAt === undefined && !sent.isAbandoned,
      );
      return open && { id: open.body.id, detail: `${open.body.id} has no answer` };
    });
  }
  await checkGivenUp(world);
  await transmitAll(world, [cause]);
  await world.eventually("healthy keys go on", async () =>
    isDone(await viewOf(world, false), cause) ? undefined : { id: needs, detail: `${needs} is not done` },
  );
  const count = (fits: (sent: Sent) => boolean | undefined): number => messages.filter(fits).length;
  return `of ${messages.length} webhooks, ${count(({ isLeftToUs }) => isLeftToUs)} are left to the inbox, and ${count(({ isAbandoned }) => isAbandoned)} to their sender`;
}

/** Waits until the release that is running has dealt with the copies. */
export async function takeCopies(world: World): Promise<string | undefined> {
  if (world.paused || world.broken) return undefined;
  const waiting = await waitingIds(world);
  const copies = world.journal
    .originals()
    .filter(({ isLeftToUs, body }) => isLeftToUs && waiting.has(body.id));
  if (copies.length === 0) return undefined;
  const showHandlerWorks = goodTraffic(world);
  await world.eventually("a worker applies the copy of a webhook", async () => {
    const view = await viewOf(world, false);
    // A copy rightly waits behind a broker's message that holds its key from quarantine.
    const open = openMessages(view).find((sent) => copies.includes(sent));
    if (open !== undefined) await showHandlerWorks(view);
    return open && { id: open.body.id, detail: `${open.body.id} is not done` };
  });
  const booked = (await world.database.bookings()).filter(({ id }) =>
    copies.some(({ body }) => body.id === id),
  );
  const byOld = booked.filter(({ process }) => world.journal.oldProcesses.has(process));
  return `${copies.length} copies: ${booked.length} are booked, ${byOld.length} by the old release`;
}
