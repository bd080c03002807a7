// What other parts of the application do, in transactions of their own.
import type { Random } from "../../../../examples/demo/random.ts";
import {
  consumer,
  producer,
  routeName,
  schemaOf,
  type DestinationName,
  type EffectBody,
} from "../protocol.ts";
import { givenId, historyOf } from "../service/application.ts";
import { destinationsOf } from "../service/destinations.ts";
import { declare } from "./declare.ts";
import { effectName } from "./journal.ts";
import type { World } from "./world.ts";

/** Claims the id of an applied message for another producer or tenant, and rolls back. */
export async function namesake(world: World, random: Random): Promise<string | undefined> {
  const { database, journal, name } = world;
  const taken = journal.originals().filter(({ acknowledgedAt }) => acknowledgedAt !== undefined);
  if (!world.upgraded || world.paused || taken.length === 0) return undefined;
  const { text, body } = random.pick(taken);
  const { id, tenant } = body;
  // The service's own route has a format, which refuses another producer.
  const route = declare(world, consumer, {
    schema: schemaOf(name, tenant),
    routes: { [routeName("orders")]: { handler: () => undefined, ...historyOf(world.setup) } },
  }).route(routeName("orders"));
  const client = await database.pool.connect();
  try {
    await client.query("begin");
    for (const other of [
      { producer: "market", tenant },
      { producer, tenant: "z" },
    ]) {
      const { outcome } = await route.processInTransaction(
        client,
        { ...other, id, payload: text },
        () => undefined,
      );
      journal.expect("a namesake from another producer or tenant is new", outcome === "applied", outcome, id);
    }
    return id;
  } finally {
    await client.query("rollback").finally(() => client.release());
  }
}

/** Requests many effects without a key in one transaction, as a billing run does. */
export async function requestMany(
  world: World,
  destination: DestinationName,
  count: number,
): Promise<EffectBody[]> {
  const { database, journal, name, setup } = world;
  const [tenant = ""] = setup.tenants;
  const by = `billing${journal.requested.length}`;
  const effects = Array.from({ length: count }, (_, n) => ({
    destination,
    odd: false,
    lifetimeMs: undefined,
    of: `${by}/${n}`,
    by,
  }));
  const { outbox } = declare(world, by, { schema: schemaOf(name, tenant), outbox: { producer: consumer } });
  const client = await database.pool.connect();
  try {
    await client.query("begin");
    for (const json of effects) await outbox.send(client, { id: json.of, tenant, destination, json });
    await client.query("commit");
  } finally {
    client.release(true);
  }
  journal.requested.push(...effects);
  return effects;
}

/** Requests an effect, and names it after an order, as the consumer does. */
export async function request(world: World, random: Random): Promise<string | undefined> {
  const { database, journal, name } = world;
  const booked = new Set((await database.bookings()).filter(({ by }) => by === consumer).map(({ id }) => id));
  const unused = journal
    .originals()
    .filter(({ body: { id } }) => booked.has(id) && !journal.namedByWeb.has(id));
  if (!world.upgraded || unused.length === 0) return undefined;
  const withCalls = unused.filter(({ body }) => journal.calls.some(({ effect }) => effect.of === body.id));
  const { id, tenant, effects } = random.pick(withCalls.length > 0 ? withCalls : unused).body;
  const destination = effects[0]?.destination ?? "mail";
  if (world.destinations.moods[destination] !== "well") return undefined;
  journal.namedByWeb.add(id);
  const effect: EffectBody = {
    destination,
    odd: false,
    lifetimeMs: undefined,
    of: id,
    by: "web",
  };
  const { outbox } = declare(world, "web", { schema: schemaOf(name, tenant) });
  const client = await database.pool.connect();
  try {
    await client.query("begin");
    await outbox.send(client, {
      id: givenId(id, consumer),
      tenant,
      destination: effect.destination,
      json: effect,
    });
    await client.query("commit");
    journal.requested.push(effect);
    await relayForWeb(world, destination, schemaOf(name, tenant));
    return effectName(effect);
  } catch (error) {
    await client.query("rollback");
    if ((error as { code?: string }).code !== "effect-conflict") throw error;
    return `${effectName(effect)} is refused`;
  } finally {
    client.release();
  }
}

/** The service sends only its own producer's effects. So this runs a relay for those of `request`, until the destination has them. */
export async function relayForWeb(world: World, destination: DestinationName, schema: string): Promise<void> {
  const waiting = () => world.admin(schema).countWaiting({ destination, producer: "web" });
  if ((await waiting()) === 0) return;
  const made = destinationsOf(world.release.product, { ...world.addresses(), process: 0 }, () => undefined);
  const history = world.setup.sentHistory === true && { history: "90d" };
  const destinations = { [destination]: { via: () => made[destination]!, ...history } };
  await using _service = await declare(world, "web", { schema, destinations }).start({
    port: false,
    signals: false,
  });
  await world.eventually("healthy destinations go on", async () =>
    (await waiting()) === 0 ? undefined : { detail: `an effect of web waits for ${destination}` },
  );
}
