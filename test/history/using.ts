import type { TestContext } from "node:test";
import { findIgnored } from "../../src/consumer/apply-ignored.ts";
import { openPartsOf } from "../../src/consumer/define-consumer.ts";
import { defineConsumer, type Consumer, type ConsumerDefinition, type Message } from "../../src/index.ts";
import { planReplay, replay, type RouteReplayOptions } from "../../src/replay.ts";
import { isSchemaStores } from "../../src/store/many-schemas/schema-stores.ts";
import { shop } from "../consumer/support.ts";

export const decider = { by: "ann", why: "asked" };
export const rebuild = { kind: "rebuild", of: "shop", consumer: "view" } as const;
export const correction = { kind: "compensate", of: "shop", migration: "fix" } as const;

export const order = (id: string, more: object = {}) => ({
  producer: "shop",
  id,
  key: "k",
  type: "paid",
  payload: "{}",
  ...more,
});

/** `shop`, and a way to open its releases. */
export async function releases(t: TestContext, tenants: readonly string[] = []) {
  const place = await shop(t, tenants);
  const open = (routes: ConsumerDefinition["routes"], more: Partial<ConsumerDefinition> = {}): Consumer =>
    place.closing(defineConsumer({ ...place.options, routes, ...more } as never));
  return { ...place, open };
}

/** Replays the history of the route `orders` into a handler that collects its messages. */
export async function replayed(consumer: Consumer, more: Partial<RouteReplayOptions> = {}) {
  const { handler, ...rest } = more;
  const options = { consumer, route: "orders", policy: rebuild, source: { history: true }, ...rest } as const;
  const warnings: string[] = [];
  const messages: Message[] = [];
  const { wouldRun } = await planReplay({ ...options, onWarning: (text) => void warnings.push(text) });
  const collect = (message: Message): void => void messages.push(message);
  const { counts } = await replay({ ...options, ...decider, handler: handler ?? collect }).finished;
  return { ids: messages.map(({ id }) => id), messages, wouldRun, counts, warned: warnings.join("\n") };
}

/** What `inbox history apply` finds. */
export async function ignoredOf(consumer: Consumer, route = "orders", schema?: string) {
  const { routes, store: all } = await openPartsOf(consumer);
  const home = isSchemaStores(all) ? { store: all.home, others: await all.list() } : undefined;
  return findIgnored({ route: routes.get(route)!, store: await consumer.store(schema), home }, {});
}

/** Applies what a route has ignored. Resolves with the counts that are not zero. */
export async function applied(...given: Parameters<typeof ignoredOf>) {
  const { decision: _, ...counts } = await (await ignoredOf(...given)).apply(decider, () => undefined);
  return Object.fromEntries(Object.entries(counts).filter(([, count]) => count));
}
