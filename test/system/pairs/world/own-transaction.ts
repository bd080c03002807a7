import pg from "pg";
import type {
  BuiltStatement,
  Consumer,
  EffectInput,
  JoinedResult,
  JsonMessageInput,
} from "transactional-inbox";
import { handle, type Context, type Release } from "./service.ts";
import type { World } from "./world.ts";

/** Does the handler's work as the work of `processInTransaction`, in a transaction of the application. */
export async function applyInOwnTransaction(
  world: World,
  { consumer, release }: { readonly consumer: Consumer; readonly release: Release },
  given: JsonMessageInput,
): Promise<JoinedResult<unknown>> {
  const client = new pg.Client(world.database.line.url).on("error", () => undefined);
  const effects: Omit<EffectInput, "id">[] = [];
  const context = {
    tx: { query: ({ text, values }: BuiltStatement) => client.query(text, [...values]) },
    outbox: { send: (effect: Omit<EffectInput, "id">) => effects.push(effect) },
  } as unknown as Context;
  try {
    await client.connect();
    await client.query("begin");
    const result = await consumer
      .route(release.route)
      .processInTransaction(client, given, async (message) => {
        const statement = await handle(world, { ...release, client: undefined }, message, context);
        for (const effect of effects)
          await consumer.outbox.send(client, { ...effect, id: message.id, tenant: message.tenant });
        return statement;
      });
    await client.query("commit");
    return result;
  } finally {
    // That rolls back what has not committed.
    await client.end();
  }
}
