// The operator repairs a letter that its handler has sent to quarantine.
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { tenant } from "./journal.ts";
import { deliver } from "./traffic.ts";
import type { World } from "./world.ts";

const findEntry = async ({ operator }: World) =>
  (await operator.quarantined()).find(({ messageId }) => messageId === "faulty");

/** Sends the faulty letter, and prepares the command that repairs it. If its caller acts on the answer, there is nothing to repair. */
export async function sendFaulty(world: World): Promise<void> {
  const { journal, oracle, fleet, job } = world;
  // Earlier releases answer such a request with 202.
  if (world.has("idempotency-key") && !world.isRequest) return;
  await deliver(world, journal.write("faulty", "q", "faulty"));
  if (world.isRequest) {
    const { status } = journal.deliveries.at(-1)!.answer!;
    if (status !== "422") oracle.fail("an answer is true", `the faulty letter got ${status}`);
    return;
  }
  if (world.onlyStores) await fleet.drain();
  await oracle.eventually("nothing is lost", 400, async () =>
    (await findEntry(world)) ? [] : ["the faulty letter is not in quarantine"],
  );
  const file = join(dirname(job.bundle), `${job.id}-repaired.json`);
  writeFileSync(file, world.faultyPayload.replace('"trait":"faulty"', '"trait":"plain"'));
  const { id } = (await findEntry(world))!;
  const inSchema = world.has("many-schemas") ? ["--schema", world.schemas.at(-1)!] : [];
  // No format of the route can read these parts from the payload.
  const parts =
    world.isHttp && !world.has("sendgrid", "producer-function")
      ? []
      : [
          "--id",
          "faulty",
          "--key",
          "q",
          "--type",
          "paid",
          "--tenant",
          tenant,
          "--producer",
          world.way.producer ?? "bank",
        ];
  world.openRepair = [
    "quarantine",
    "repair",
    id,
    "--payload",
    file,
    "--why",
    "a typo",
    ...parts,
    ...inSchema,
  ];
}

/** Tries the repair while the events go on. */
export async function repair(world: World): Promise<void> {
  if (world.openRepair && (await world.operator.run(...world.openRepair)).code === 0)
    world.openRepair = undefined;
}

/** A repair that an outage has prevented must work afterwards. */
export async function finishRepair(world: World): Promise<void> {
  await world.operator.awaitBackground();
  if (world.openRepair && (await findEntry(world))) await world.operator.must(...world.openRepair);
}
