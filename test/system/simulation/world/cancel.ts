import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import { lineOf, owedEffects, type Owed } from "../check/effects.ts";
import { destinationNames, schemaOf } from "../protocol.ts";
import { declare } from "./declare.ts";
import { effectName } from "./journal.ts";
import { sendBurst } from "./producer.ts";
import type { World } from "./world.ts";

/**
 * The application takes effects back while relays send them, and again while a destination carries effects out without confirming them.
 * It also does so beside relays of the old release.
 */
export async function cancel(world: World, random: Random): Promise<string | undefined> {
  const { destinations, journal } = world;
  const first = await cancelSome(world, random, (owed) => owed.some(isOpen));
  if (world.paused || world.broken) return first;
  const name = random.pick(destinationNames);
  const [before, since] = [destinations.moods[name], journal.calls.length];
  const mood = random.pick(["confused", "confused", "hanging"] as const);
  destinations.become(name, mood);
  const isTried = (): boolean =>
    journal.calls.slice(since).filter(({ effect }) => effect.destination === name).length > 2;
  const second = await cancelSome(world, random, isTried);
  destinations.become(name, before);
  return (first ?? second) && `${first ?? "none"}; ${name} is ${mood}: ${second ?? "none"}`;
}

/** Sends a burst, and changes effects once `isTime` says so. During a pause or an outage, that does not happen. */
async function cancelSome(
  world: World,
  random: Random,
  isTime: (owed: readonly Owed[]) => boolean,
): Promise<string | undefined> {
  const sent = await sendBurst(world, random, { count: 12 });
  let owed: readonly Owed[];
  let looks = 0;
  do {
    await sleep(150);
    owed = (await owedEffects(world, await world.database.bookings())).filter(({ name }) => name);
  } while (++looks < 20 && !isTime(owed));
  const open = owed.filter(isOpen);
  const chosen = [...open.filter(() => random.chance(0.6)), ...owed.filter(() => random.chance(0.1))];
  for (const [at, one] of chosen.slice(0, 30).entries())
    await (at % 4 === 1 ? cancelByFilter(world, one) : change(world, one, random));
  return chosen.length === 0 ? undefined : `${sent}; ${Math.min(chosen.length, 30)} effects`;
}

const isOpen = ({ outcome }: Owed): boolean => outcome === "waiting" || outcome === "quarantined";

/** An operator's filter. It fits one effect, so that the counts tell the answer for that effect. */
async function cancelByFilter(world: World, { effect, key, name }: Owed): Promise<void> {
  const { journal } = world;
  const { destination, producer, tenant = "", id: messageId } = name!;
  const { answers } = await world
    .admin(schemaOf(world.name, tenant))
    .cancelMatching(
      { destination, producer, tenant, messageId },
      { by: "operator", why: "a bug" },
      { atMost: 9 },
    );
  const answer = (["cancelled", "may-have-been-sent", "already-sent"] as const).find(
    (one) => answers[one] > 0,
  );
  journal.note(`cancel ${effectName(effect)} by a filter: ${answer ?? "no match"}`, effect.of);
  if (answer === undefined) return;
  journal.changes.push({ effect, kind: "cancel", answer });
  journal.record({ kind: "removal", subject: effectName(effect), line: lineOf(effect, key) });
}

async function change(world: World, { effect, key, name }: Owed, random: Random): Promise<void> {
  const { database, journal } = world;
  const { producer, ...target } = name!;
  const { outbox } = declare(world, producer, { schema: schemaOf(world.name, target.tenant ?? "") });
  const [replaces, commits] = [random.chance(0.4), random.chance(0.8)];
  const { delayMs, lifetimeMs } = effect;
  const client = await database.pool.connect();
  try {
    await client.query("begin");
    const answer = replaces
      ? await outbox.replace(client, {
          ...target,
          delayMs,
          lifetimeMs,
          json: { ...effect, isReplacement: true },
        })
      : await outbox.cancel(client, target);
    await client.query(commits ? "commit" : "rollback");
    const label = effectName(effect);
    journal.note(
      `${replaces ? "replace" : "cancel"} ${label}: ${answer}${commits ? "" : ", rolled back"}`,
      effect.of,
    );
    if (!commits) return;
    journal.changes.push({ effect, kind: replaces ? "replace" : "cancel", answer });
    journal.record({
      kind: answer === "replaced" ? "retry" : "removal",
      subject: label,
      line: lineOf(effect, key),
    });
    if (answer !== "replaced") return;
    // Its delay begins again.
    journal.matured.delete(label);
  } finally {
    client.release();
  }
}
