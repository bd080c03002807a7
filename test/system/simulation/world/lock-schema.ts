// While a tenant's schema is locked, the default schema keeps its messages. A migration on a busy machine has that effect too.
import type { Random } from "../../../../examples/demo/random.ts";
import { now, schemaOf } from "../protocol.ts";
import type { Sent } from "./journal.ts";
import { prepare, prepareConflict } from "./producer.ts";
import { transmitAll } from "./senders.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";

/** Lets two payloads of one id meet in the default schema, in both orders. The later one goes to quarantine there. */
export async function lockSchema(world: World, random: Random): Promise<string | undefined> {
  const { database, journal, name, setup } = world;
  if (world.paused || world.broken) return undefined;
  const tenant = random.pick(setup.tenants);
  const applied = prepare(world, random, "orders", { tenant, effects: [] });
  await sendUntilAcknowledged(world, applied);
  if (world.upgraded) await settle(world);
  const kept = prepare(world, random, "orders", { tenant, effects: [] });
  const messages = [kept, prepareConflict(world, kept), prepareConflict(world, applied), applied];
  // No process can renew its lease in that schema.
  await journal.during({ kind: "stall" }, () =>
    database.withSchemaLocked(schemaOf(name, tenant), async () => {
      for (const message of messages) await sendUntilAcknowledged(world, message);
    }),
  );
  return `${tenant}, with conflicts for ${applied.body.id} and ${kept.body.id}`;
}

/** Sends a payload once, and waits until that delivery is acknowledged. */
async function sendUntilAcknowledged(world: World, message: Sent): Promise<void> {
  const { id } = message.body;
  const sentAt = now();
  await transmitAll(world, [message]);
  await world.eventually("healthy keys go on", () =>
    (message.lastAcknowledgedAt ?? 0) > sentAt
      ? undefined
      : { id, detail: `${message.role} ${id} is not acknowledged` },
  );
}
