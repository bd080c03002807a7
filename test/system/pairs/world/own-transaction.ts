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

const pools = new WeakMap<World, pg.Pool>();

/** The application's own pool. Its connections end with the case's database. */
function poolOf(world: World): pg.Pool {
  if (!pools.has(world)) {
    const pool = new pg.Pool({ connectionString: world.database.line.url, max: 10, allowExitOnIdle: true });
    pool.on("error", () => undefined).on("connect", (client) => client.on("error", () => undefined));
    pools.set(world, pool);
  }
  return pools.get(world)!;
}

/** Does the handler's work as the work of `processInTransaction`, in a transaction of the application. */
export async function applyInOwnTransaction(
  world: World,
  { consumer, release }: { readonly consumer: Consumer; readonly release: Release },
  given: JsonMessageInput,
): Promise<JoinedResult<unknown>> {
  const client = await poolOf(world).connect();
  const effects: Omit<EffectInput, "id">[] = [];
  const context = {
    tx: { query: ({ text, values }: BuiltStatement) => client.query(text, [...values]) },
    outbox: { send: (effect: Omit<EffectInput, "id">) => effects.push(effect) },
  } as unknown as Context;
  try {
    await client.query("begin");
    const result = await consumer
      .route(release.route)
      .processInTransaction(client, given, async (message) => {
        const statement = await handle(world, { ...release, client: undefined }, message, context);
        for (const effect of effects)
          await consumer.outbox.send(client, { id: message.id, ...effect, tenant: message.tenant });
        return statement;
      });
    await client.query("commit");
    client.release();
    return result;
  } catch (error) {
    await client.query("rollback").then(
      () => client.release(),
      () => client.release(true),
    );
    throw error;
  }
}
