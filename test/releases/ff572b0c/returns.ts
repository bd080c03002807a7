import { defineConsumer, sent, type Consumer, type ConsumerDefinition } from "../../../src/index.ts";
import type { Effect } from "../../../src/relay.ts";
import type { Shop } from "../shop.ts";

type Route = ConsumerDefinition["routes"][string];

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

/** The declared consumer "returns". Its route sends dead letters, and `letters` gets the id that each of them names. */
export function openReturns(
  { pool, schema }: Shop,
  handler: Route["handler"],
  letters: unknown[] = [],
): Consumer {
  const deliver = ({ headers }: Effect) => (letters.push(headers["dead-letter-id"]), sent());
  return define({
    name: "returns",
    pool,
    schema,
    retry: { delayMs: 200_000 },
    routes: { parcels: { handler, deadLetters: "lost" } },
    destinations: { lost: { deliver } },
  });
}
