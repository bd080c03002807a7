// Two payouts get no clear answer. The provider has only one of them, and the operator records that. A third is refused, and discarded.
import { setTimeout as sleep } from "node:timers/promises";
import * as product from "transactional-inbox";
import { refused, sql, type ConsumerDefinition } from "transactional-inbox";
import type { Effect } from "transactional-inbox/relay";
import { outages, type Event } from "../lists/entry.ts";
import { moduleFor } from "./commands.ts";
import type { World } from "./world.ts";
import { requestElsewhere } from "./wrong-mails.ts";

/** The destination whose entries are settled, and never retried. */
export const payouts = "doubtful-payouts";

const answers: Readonly<Record<string, readonly string[]>> = {
  paid: ["--arrived", "--result", '{"id":"po_1"}'],
  lost: ["--not-arrived"],
  refused: ["--not-arrived"],
};

/** An answer that is not valid sends an effect to quarantine at once. */
const deliver = ({ id }: Effect) =>
  id === "refused" ? refused(new Error("There is no such account.")) : ("perhaps" as never);

const resultsIn = async ({ database }: World): Promise<string[]> =>
  (await database.rows<{ id: string }>("select id from followed where id like 'payout %' order by id")).map(
    ({ id }) => id,
  );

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
  destinations: { [payouts]: { resultRoute: "payout-settled", deliver } },
});

/** Settles or discards the payouts that are in quarantine. */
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
  // The results are read first, so an entry that is open now was open then too.
  const results = await resultsIn(world);
  const entries = await (await operator.admin(schema)).listQuarantine({ destination: payouts });
  for (const { id, messageId = "", code, error } of entries) {
    if (results.some((result) => result.startsWith(`payout ${messageId} `)))
      oracle.fail("each effect has one result", `${messageId} has a result while it is in quarantine`);
    // A crash can put the refused payout in doubt too.
    if (messageId === "refused" && code !== "crashed" && !error.includes("may have arrived")) {
      await operator.run("quarantine", "discard", id, ...options);
      continue;
    }
    if ((await operator.run("quarantine", "discard", id, ...options)).code === 0)
      oracle.fail("the product refuses what it must", `${messageId} was discarded without an answer`);
    await operator.run("quarantine", "settle", id, ...answers[messageId]!, ...options);
  }
}

export const settling: Event = {
  async command(world) {
    if (world.journal.spans.some(({ event, to }) => to === Infinity && outages.includes(event))) return;
    const effects = Object.keys(answers).map((id) => ({ destination: payouts, id, json: {} }));
    await requestElsewhere(world, effects, { destinations: { [payouts]: deliver } });
    // The operator settles what comes later when the doctor says so.
    await sleep(2_000);
    await settlePayouts(world);
  },
  async finally(world) {
    const booked = (await resultsIn(world)).join();
    if (booked !== "payout lost discarded -,payout paid sent po_1,payout refused discarded -")
      world.oracle.fail("each effect has one result", `the settled payouts are: ${booked}`);
  },
};
