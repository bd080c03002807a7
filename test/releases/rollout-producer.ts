// One process of a producer in effects-rollout.slow.test.ts. The same program runs on each release and on the working tree.
import assert from "node:assert/strict";
import type pg from "pg";
import * as main from "../../src/index.ts";
import * as relay from "../../src/relay.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { testPool } from "../support/postgres.ts";
import { importReleased } from "./build-release.ts";
import { lastRelease } from "./releases.ts";
import type { Receivers, Release, Requested } from "./rollout-receivers.ts";

type Product = typeof main & Pick<typeof relay, "httpDestination">;

export const products: Readonly<Record<Release, Product>> = {
  "0.12.0": (await importReleased("ff572b0c", ["src/index.ts", "src/relay.ts"])) as Product,
  last: (await importReleased(lastRelease, ["src/index.ts", "src/relay.ts"])) as Product,
  today: { ...main, httpDestination: relay.httpDestination },
};

export interface ProducerSetup {
  readonly name: string;
  readonly release: Release;
  readonly schema: string;
  /** Of its own receiver, which is behind all its destinations. */
  readonly url: string;
  readonly destinations: readonly string[];
  readonly receivers: Receivers;
}

type Line = Pick<Requested, "destination" | "tenant" | "key">;
type Draft = Line & Partial<Pick<Requested, "reply" | "isBarred">> & { readonly delayMs?: number };

const inputOf = ({ serial, destination, tenant, key, id }: Requested) => ({
  destination,
  tenant,
  key,
  id,
  json: { serial },
});

export type Producer = Awaited<ReturnType<typeof openProducer>>;

export async function openProducer(t: Scope, setup: ProducerSetup) {
  const { name, release, schema, url, receivers } = setup;
  const { defineConsumer, httpDestination, createAdmin, postgres } = products[release];
  const pool: pg.Pool = await testPool(t, { schema, max: 4 });
  const retry = { delayMs: 20, maxDelayMs: 100 };
  const via = () => httpDestination({ url, headers: { release }, retry, timeoutMs: 600_000 });
  const handler: main.MessageHandler = (message, { outbox }) => {
    for (const serial of message.json() as number[]) {
      const effect = receivers.effects[serial]!;
      effect.id = outbox.send({ destination: effect.destination, key: effect.key, json: { serial } });
    }
  };
  const consumer: main.Consumer = defineConsumer({
    name,
    pool,
    schema,
    logger: keepLog().logger,
    routes: { orders: { handler } },
    destinations: Object.fromEntries(setup.destinations.map((destination) => [destination, { via }])),
  });
  let service: main.Service | undefined;
  const stop = async () => void (await service?.stop());
  onTestEnd(t, () => stop().then(() => consumer.close()));

  /** The id is the effect's place in its key, so both producers and all tenants use the same ids. */
  function enter({ delayMs: _, ...draft }: Draft): Requested {
    const { destination, tenant, key } = draft;
    const place = receivers.effects.filter(
      (one) =>
        one.producer === name && one.destination === destination && one.tenant === tenant && one.key === key,
    ).length;
    const serial = receivers.effects.length;
    const effect = { ...draft, serial, producer: name, id: `${key}/${place}`, calls: [] };
    receivers.effects.push(effect);
    return effect;
  }

  return {
    name,
    consumer,
    admin: createAdmin({ store: postgres(pool, { schema }) }),
    start: async () => void (service = await consumer.start({ port: false, signals: false })),
    stop,

    /** Requests effects in one transaction. */
    async request(drafts: readonly Draft[]): Promise<Requested[]> {
      const effects = drafts.map(enter);
      const inputs = effects.map((effect, n) => ({ ...inputOf(effect), delayMs: drafts[n]!.delayMs }));
      await inTransaction(pool, (tx) => consumer.outbox.sendAll(tx, inputs));
      return effects;
    },

    /** Lets a handler request so many effects that they are stored as one bundle. */
    async bundle(draft: Draft): Promise<Requested[]> {
      const effects = Array.from({ length: 16 }, () => enter(draft));
      const json = effects.map(({ serial }) => serial);
      await consumer
        .route("orders")
        .process({ producer: "till", id: `${json[0]}`, tenant: draft.tenant, json });
      return effects;
    },

    /** Cancels an effect in a transaction that also runs `beforeCommit`. */
    async cancel(
      effect: Requested,
      expected = "cancelled",
      beforeCommit?: () => Promise<unknown>,
    ): Promise<void> {
      const { destination, tenant, id } = effect;
      effect.isCancelled = true;
      await inTransaction(pool, async (tx) => {
        assert.equal(await consumer.outbox.cancel(tx, { destination, tenant, id }), expected);
        await beforeCommit?.();
      });
    },

    async endDelay(effect: Requested): Promise<void> {
      assert.equal(
        await inTransaction(pool, (tx) => consumer.outbox.replace(tx, inputOf(effect))),
        "replaced",
      );
    },
  };
}
