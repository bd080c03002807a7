import { ignore } from "../../src/errors.ts";
import { createOutbox, type EffectInput, type Logger } from "../../src/index.ts";
import { createRelay, refused } from "../../src/relay.ts";
import type { TestStore } from "../operate/quarantine/support.ts";
import { until } from "../support/wait.ts";

export const silent: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** Requests effects of the producer `shop`. */
export async function request({ pool, store }: TestStore, ...effects: readonly EffectInput[]): Promise<void> {
  const client = await pool.connect();
  try {
    await client.query("begin");
    for (const effect of effects) await createOutbox({ store, producer: "shop" }).send(client, effect);
    await client.query("commit");
  } finally {
    client.release();
  }
}

/** Puts effects to `mail` into quarantine. */
export async function refuse(place: TestStore, ...ids: readonly string[]): Promise<void> {
  await request(place, ...ids.map((id) => ({ destination: "mail", id, payload: '{"to":1}' })));
  const relay = createRelay({
    store: place.store,
    destinations: { mail: () => refused(new Error("no such address")) },
    logger: silent,
  });
  await relay.start();
  await until(
    async () => (await place.admin.countQuarantine({ destination: "mail" })) === ids.length,
  ).finally(() => relay.stop());
}
