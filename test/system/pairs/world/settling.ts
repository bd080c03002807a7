// Two payouts get no clear answer. The provider has only one of them, and the operator records that.
import { setTimeout as sleep } from "node:timers/promises";
import * as product from "transactional-inbox";
import { sql, type ConsumerDefinition } from "transactional-inbox";
import { outages, type Event } from "../lists/entry.ts";
import { moduleFor } from "./commands.ts";
import type { World } from "./world.ts";
import { requestElsewhere } from "./wrong-mails.ts";

/** The destination whose entries are settled, and never retried. */
export const payouts = "doubtful-payouts";

const answers: Readonly<Record<string, readonly string[]>> = {
  paid: ["--arrived", "--result", '{"id":"po_1"}'],
  lost: ["--not-arrived"],
};

/** What the service has in a case with the event `settle`. */
export const payoutsOf = (): Required<Pick<ConsumerDefinition, "routes" | "destinations">> => ({
  routes: {
    "payout-settled": {
      // Earlier releases lack this export, and never play the event.
      validate: Reflect.get(product, "effectResult")(),
      handler(message) {
        const { id, outcome, result } = message.json() as {
          id: string;
          outcome: string;
          result?: { id: string };
        };
        return sql`insert into public.followed (id) values (${`payout ${id} ${outcome} ${result?.id ?? "-"}`})`;
      },
    },
  },
  // An answer that is not valid sends an effect to quarantine at once.
  destinations: { [payouts]: { resultRoute: "payout-settled", deliver: () => "perhaps" as never } },
});

/** Settles the payouts that are in quarantine. */
export async function settlePayouts(world: World): Promise<void> {
  const { operator, oracle } = world;
  const schema = world.schemas.at(-1)!;
  const module = moduleFor(world, "consumerFor", world.release.name);
  const options = [
    "--why",
    "asked",
    "--module",
    module,
    ...(world.has("many-schemas") ? ["--schema", schema] : []),
  ];
  const entries = await (await operator.admin(schema)).listQuarantine({ destination: payouts });
  for (const { id, messageId = "" } of entries) {
    if ((await operator.run("quarantine", "discard", id, ...options)).code === 0)
      oracle.fail("the product refuses what it must", `${messageId} was discarded without an answer`);
    await operator.run("quarantine", "settle", id, ...answers[messageId]!, ...options);
  }
}

export const settling: Event = {
  async command(world) {
    if (world.journal.spans.some(({ event, to }) => to === Infinity && outages.includes(event))) return;
    const effects = Object.keys(answers).map((id) => ({ destination: payouts, id, json: {} }));
    await requestElsewhere(world, effects, { destinations: { [payouts]: () => "perhaps" as never } });
    // The operator settles what comes later when the doctor says so.
    await sleep(2_000);
    await settlePayouts(world);
  },
  async finally({ database, oracle }) {
    const rows = await database.rows<{ id: string }>(
      "select id from followed where id like 'payout %' order by id",
    );
    const booked = rows.map(({ id }) => id).join();
    if (booked !== "payout lost discarded -,payout paid sent po_1")
      oracle.fail("each unsent effect is reported once", `the settled payouts are: ${booked}`);
  },
};
