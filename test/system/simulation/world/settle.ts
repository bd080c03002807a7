import type { Stuck, WaitingRow } from "transactional-inbox";
import { seededRandom } from "../../../../examples/demo/random.ts";
import { isOurClock } from "../check/excuses.ts";
import { missingEffect, missingMessage } from "../check/liveness.ts";
import { falseAlarm, unreported, type Reports } from "../check/reports.ts";
import { openMessages, viewOf, type View } from "../check/view.ts";
import { cardNumber, consumer, credential, destinationNames, now } from "../protocol.ts";
import { post } from "./fleet.ts";
import { checkGivenUp } from "./giving-up.ts";
import { keptRows } from "./kept-rows.ts";
import { sendSound } from "./producer.ts";
import { redeliverAbandoned } from "./senders.ts";
import type { Missing, World } from "./world.ts";

/** The simulation's "too long". The product's default is a minute. */
const stuckAfterMs = 150;

/** Bad messages look like a broken handler until good ones arrive (docs/advanced/pending.md). The function sends some, at most every two seconds. */
export function goodTraffic(world: World): (view: View) => Promise<void> {
  let sentAt = now();
  return async (view) => {
    if (now() - sentAt < 2_000) return;
    sentAt = now();
    const stubborn = openMessages(view).filter(({ body }) => body.nature === "stubborn");
    for (const way of new Set(stubborn.map(({ way }) => way))) await sendSound(world, seededRandom(1), way);
  };
}

/** Waits until all is done that no lasting fault holds up, and until the product reports the rest. */
export async function settle(world: World): Promise<void> {
  const showHandlerWorks = goodTraffic(world);
  await world.eventually("healthy keys go on", async () => {
    await checkGivenUp(world);
    if (!world.paused && !world.broken) await redeliverAbandoned(world);
    const view = await viewOf(world, false);
    const missing = missingMessage(view);
    if (missing !== undefined) await showHandlerWorks(view);
    return missing;
  });
  await world.eventually("healthy destinations go on", async () => missingEffect(await viewOf(world)));
  await world.eventually("what is stuck is reported", async () => {
    const view = await viewOf(world);
    if (unreported(view, { findings: [], stuck: [] }) === undefined) return undefined;
    world.journal.tested.add("what is stuck is reported");
    const { findings, stuck } = await reportsOf(world, stuckAfterMs, view.paused || view.entries.length > 0);
    return unreported(view, { findings, stuck: stuck.filter(isNotAtBroker) });
  });
  await checkWebhookRows(world);
  if (!world.setup.encrypted) return;
  const tables = await world.database.tablesWith(cardNumber);
  world.journal.expect("payloads stay secret", tables.length === 0, `${tables.join(", ")} can be read`);
}

/** Searches for what a route must not keep of its requests. */
async function checkWebhookRows(world: World): Promise<void> {
  const { setup, journal, database, plan } = world;
  if (!setup.ways.includes("http") || setup.from !== undefined || plan.release !== "src") return;
  const tables = await database.tablesWith(credential);
  journal.expect(
    "no credential of a webhook is stored",
    tables.length === 0,
    `it is in ${tables.join(", ")}`,
  );
  if (setup.keepsNothing !== true) return;
  const stored = [
    ...[...(await waitingIds(world))].map((id) => journal.original(id)),
    ...(await viewOf(world, false)).entries.map(({ message }) => message),
  ].find((one) => one?.way === "http");
  const promise = "a route with keepFailed: false stores nothing";
  journal.expect(promise, stored === undefined, "it waits, or is in quarantine", stored?.body.id);
}

/** Finds anything that still waits, and anything that the product reports. */
export async function leftOver(world: World): Promise<Missing> {
  // Each of these destinations can add a message, so the consumer comes last.
  const destinations = [
    ...destinationNames,
    ...(world.setup.ownRoutes === true ? ["remind", "payouts"] : []),
    ...(world.setup.later === true ? ["alarm"] : []),
  ];
  for (const queue of [...destinations.map((destination) => ({ destination })), { consumer }]) {
    const rows = await waitingRows(world, queue);
    const row = rows.find(({ dueAt }) => (dueAt?.getTime() ?? 0) < world.clock.now() + 3_600_000);
    if (row !== undefined)
      return {
        id: row.messageId,
        detail: `${row.messageId} is still ${row.state} for ${row.consumer ?? row.destination}`,
      };
  }
  const alarm = falseAlarm(world, await reportsOf(world, 1, true));
  if (alarm !== undefined) return alarm;
  const answers = await Promise.all(world.fleet.members.map((member) => post(member, "/health")));
  const troubles = answers.map(({ status, body }) => (status === 200 ? body : `no answer`)).filter(Boolean);
  return troubles.length === 0 ? undefined : { detail: `health: ${troubles.join("; ")}` };
}

/** What the product lists as stuck. */
export const stuckNow = async (world: World): Promise<readonly Stuck[]> =>
  (await reportsOf(world, stuckAfterMs, false)).stuck.filter(isNotAtBroker);

/** A backlog at the broker must not pass for the report of another message. */
const isNotAtBroker = ({ waitsFor }: Stuck): boolean => waitsFor !== "reader";

/** What waits for the consumer or a destination, in all schemas. That includes what the default schema keeps for a tenant's schema. */
export async function waitingRows(
  world: World,
  queue: { readonly consumer: string } | { readonly destination: string },
): Promise<WaitingRow[]> {
  // The default schema comes first, because a message leaves it after it has reached its own.
  const rows = "consumer" in queue ? await keptRows(world) : [];
  for (const schema of world.database.schemas)
    rows.push(...(await world.admin(schema).listWaiting({ ...queue, limit: 10_000 })));
  return rows;
}

/** The ids of the consumer's stored messages. */
export const waitingIds = async (world: World): Promise<Set<string>> =>
  new Set((await waitingRows(world, { consumer })).map(({ messageId }) => messageId));

async function reportsOf(world: World, afterMs: number, withDoctor: boolean): Promise<Reports> {
  const { schemas } = world.database;
  const { doctor } = world.release.product.core;
  const findings = withDoctor ? await Promise.all(schemas.map((one) => doctor(world.store(one)))) : [];
  const stuck = await Promise.all(schemas.map((schema) => world.admin(schema).stuck({ afterMs })));
  return {
    findings: findings.flat().filter(({ code }) => !isOurClock(code, world.clock)),
    stuck: stuck.flat(),
  };
}
