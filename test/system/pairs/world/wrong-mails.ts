import { randomUUID } from "node:crypto";
import pg from "pg";
import { again, defineConsumer, type ConsumerDefinition, type EffectInput } from "transactional-inbox";
import { destination, firstRelease } from "./service.ts";
import type { World } from "./world.ts";

/** Another program requests effects in the last schema, as the service's producer. */
export async function requestElsewhere(
  world: World,
  effects: readonly (EffectInput & { readonly isCancelled?: boolean })[],
  parts?: Partial<ConsumerDefinition>,
): Promise<void> {
  const schema = world.schemas.at(-1)!;
  const payloadKeys = world.features.map(({ consumer }) => consumer?.payloadKeys).find(Boolean);
  const options = "-c default_transaction_read_only=off";
  const pool = new pg.Pool({ connectionString: world.database.url, options }).on("error", () => undefined);
  const unsent = () => again("This program does not send.");
  const destinations = Object.fromEntries(effects.map((effect) => [effect.destination, unsent]));
  const { outbox } = defineConsumer({
    name: "reminders",
    outbox: { producer: firstRelease.name },
    pool,
    schema,
    payloadKeys,
    destinations,
    ...(parts as object),
  });
  const tx = (await pool.connect()).on("error", () => undefined);
  try {
    await tx.query("begin");
    await outbox.sendAll(
      tx,
      effects.map(({ isCancelled: _, ...effect }) => effect),
    );
    for (const { destination, id, tenant, isCancelled } of effects)
      if (isCancelled) await outbox.cancel(tx, { destination, id, tenant });
    await tx.query("commit");
  } finally {
    tx.release();
    await pool.end();
  }
}

/** Another program requests wrong mails, and the operator cancels them. Their delay outlasts the case, so the oracle finds any that is left. */
export async function cancelWrongMails(world: World): Promise<void> {
  const mail = () => ({
    id: randomUUID(),
    destination,
    json: { text: "You owe NaN" },
    delayMs: 300 * 86_400_000,
  });
  const mails = [mail(), mail(), mail()];
  await requestElsewhere(world, mails);
  world.journal.wrongMails.push(...mails.map(({ id }) => id));
  const filter = ["--destination", destination, "--text", "owe NaN"];
  const inSchema = world.has("many-schemas") ? ["--schema", world.schemas.at(-1)!] : [];
  await world.operator.untilDone("cancel", ...filter, ...inSchema, "--at-most", "6", "--why", "a bug");
}
