// The service sends reminders to one of its own routes, and has routes for the texts that end unsent and for the fates of payouts.
import { setTimeout as sleep } from "node:timers/promises";
import * as product from "transactional-inbox";
import {
  refused,
  sent,
  sql,
  type ConsumerDefinition,
  type EffectFate,
  type EndedEffect,
  type Message,
} from "transactional-inbox";
import type { Effect } from "transactional-inbox/relay";
import { outages, type Event } from "../lists/entry.ts";
import { isDone } from "../oracle/history.ts";
import type { Letter } from "./journal.ts";
import type { World } from "./world.ts";
import { requestElsewhere } from "./wrong-mails.ts";

const delayMs = 700;
const texts = ["sent", "refused", "expired"] as const;

/** 0.13.0 has no result routes. */
const effectResult = Reflect.get(product, "effectResult") as typeof product.effectResult | undefined;
const payouts = effectResult === undefined ? [] : ["paid", "withdrawn", "late"];

/** The payload of a reminder. It is due at `notBefore`, if that is set. */
interface Reminder {
  /** The id of a letter with its key. */
  readonly of: string;
  readonly notBefore?: number;
}

/** What the service has in a case with the event `own-routes`. */
export const ownRoutesOf = (world: World): Required<Pick<ConsumerDefinition, "routes" | "destinations">> => ({
  routes: {
    remind: { handler: (message) => remind(world, message) },
    unsent: {
      handler(message) {
        const { id, outcome } = message.json() as EndedEffect;
        return sql`insert into public.followed (id) values (${`${id} is ${outcome}`})`;
      },
    },
    ...(effectResult && {
      settled: {
        validate: effectResult(),
        handler({ data }) {
          const fate = data as EffectFate<{ readonly transfer: string }>;
          const end = fate.outcome === "sent" ? fate.result.transfer : fate.outcome;
          return sql`insert into public.followed (id) values (${`payout ${fate.id}: ${end}`})`;
        },
      },
    }),
  },
  destinations: {
    ...(effectResult && { payouts: { resultRoute: "settled", deliver: () => sent({ transfer: "tr_1" }) } }),
    remind: { route: "remind" },
    texts: {
      failureRoute: "unsent",
      deliver: ({ id }: Effect) =>
        id === "refused" && !world.isMended ? refused(new Error("There is no such number.")) : sent(),
    },
  },
});

/** Returns the reminder that the handler of a letter requests. */
export function reminderFor({ journal }: World, letter: Letter, { key }: Message) {
  const id = `of-${letter.id}`;
  if (!journal.reminders.has(id)) journal.reminders.set(id, journal.note(`${id} is requested`));
  return { destination: "remind" as const, id, key, json: { of: letter.id } satisfies Reminder };
}

/** A letter that was acknowledged before the request was stored before the reminder fell due, so it must be done by now. */
async function remind(world: World, message: Message): Promise<unknown> {
  const { journal, oracle, database } = world;
  const { of, notBefore = 0 } = message.json() as Reminder;
  const { key } = journal.letters.find(({ id }) => id === of)!;
  if (Date.now() < notBefore) oracle.fail("a reminder runs once, when it is due", `${message.id} is early`);
  const bookings = await database.bookings();
  const requestedAt = journal.reminders.get(message.id)!;
  // An ignored refund is not stored.
  const passed = journal.deliveries
    .filter(({ letter }) => letter.trait !== "refund")
    .find(
      ({ letter, answer, answeredAt }) =>
        letter.key === key && answer?.isTaken && answeredAt < requestedAt && !isDone(world, bookings, letter),
    );
  if (passed !== undefined && message.key !== undefined)
    oracle.fail("a reminder waits for earlier letters", `${message.id} has passed ${passed.letter.id}`);
  journal.note(`${message.id} runs`);
  return sql`insert into public.followed (id) values (${message.id})`;
}

/** While the other event still holds letters back, another program requests a reminder for each new key, three texts and three payouts. */
async function request(world: World): Promise<void> {
  const { journal } = world;
  const notBefore = new Date(Date.now() + delayMs);
  const keys = [...journal.keys.values()].filter(
    ({ letter }) => !journal.reminders.has(`late-${letter.key}`),
  );
  const isAway = journal.spans.some(({ event, to }) => to === Infinity && outages.includes(event));
  if (isAway || keys.length === 0) return;
  const reminders = keys.map(({ tenant, key, letter }) => {
    const id = `late-${letter.key}`;
    journal.reminders.set(id, journal.note(`${id} is requested`));
    const json: Reminder = { of: letter.id, notBefore: notBefore.getTime() };
    return { destination: "remind", id, tenant, key, notBefore, json };
  });
  const { tenant } = keys[0]!;
  await requestElsewhere(
    world,
    [
      ...reminders,
      ...payouts.map((id) => ({
        destination: "payouts",
        id,
        tenant,
        json: {},
        ...(id === "late" && { lifetimeMs: 0 }),
        isCancelled: id === "withdrawn",
      })),
      ...texts.map((id) => ({
        destination: "texts",
        id,
        tenant,
        ...(id === "expired" && { lifetimeMs: 0 }),
        json: {},
      })),
    ],
    ownRoutesOf(world),
  );
  await sleep(delayMs + 1_500);
}

async function check(world: World): Promise<void> {
  const { journal, oracle, database, fleet, schemas } = world;
  await fleet.drain();
  const rows = await database.rows<{ id: string }>("select id from followed");
  const timesOf = (id: string): number => rows.filter((row) => row.id === id).length;
  const booked = (await database.bookings()).flatMap(({ by, id }) => (by === "live" ? `of-${id}` : []));
  for (const id of journal.reminders.keys())
    if (timesOf(id) !== (id.startsWith("late-") || booked.includes(id) ? 1 : 0))
      oracle.fail("a reminder runs once, when it is due", `${id} has run ${timesOf(id)} times`);
  // A relay that comes late finds the number mended.
  const entries = await database.rows(`select from ${schemas.at(-1)}.quarantine where queue = '>texts'`);
  const owed = ["expired is expired", ...entries.map(() => "refused is quarantined")].join();
  const reported = rows.flatMap(({ id }) => (id.includes(" is ") ? id : [])).sort();
  if (reported.join() !== owed)
    oracle.fail("each unsent effect is reported once", `expected: ${owed}; reported: ${reported.join()}`);
  const fates = rows
    .flatMap(({ id }) => (id.startsWith("payout ") ? id : []))
    .sort()
    .join();
  if (payouts.length > 0 && fates !== "payout late: expired,payout paid: tr_1,payout withdrawn: cancelled")
    oracle.fail("each effect has one result", `reported: ${fates}`);
}

export const ownRoutes: Event = {
  // Only a handler shows which key the route gives to a letter.
  prepare: (world) => world.fleet.drain(),
  meanwhile: (world, traffic) => traffic.then(() => request(world)),
  // A partial failure brings keys of its own.
  end: request,
  finally: check,
};
