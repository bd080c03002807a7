import type { TestContext } from "node:test";
import {
  defineConsumer,
  formats,
  sql,
  type ConsumerDefinition,
  type Message,
  type RouteDefinition,
} from "../../src/index.ts";
import { defineSender } from "../../src/senders.ts";
import { quietly, shop } from "../consumer/support.ts";
import { until } from "../support/wait.ts";

const senderThat = (repeats: boolean) =>
  defineSender({
    name: "vendor",
    format: () => formats.json({ producer: "vendor", idPath: "/id", keyPath: "/key", typePath: "/type" }),
    verify: () => true,
    repeats,
    // A busy machine must not make a webhook late.
    timeoutMs: 3_600_000,
  });

export const senders = { repeats: senderThat(true), "sends once": senderThat(false) };
export const by = { by: "ann", why: "a trial" };

/** A shop whose replicas have the routes `a` and `b`. Their handlers call `state.trouble` first, and book the route and the id. */
export async function vendorShop(
  t: TestContext,
  route: Partial<RouteDefinition> = {},
  more: Partial<ConsumerDefinition> = {},
  ofB: Partial<RouteDefinition> = {},
) {
  const place = await shop(t, typeof more.schema === "function" ? ["a"] : []);
  const state: { trouble?: ((id: string) => unknown) | undefined } = {};
  const routeOf = (name: string) => ({
    webhook: senders.repeats({ secret: "s" }),
    handler: async ({ id }: Message) =>
      (await state.trouble?.(id)) ?? sql`insert into public.booking (entry) values (${name + id})`,
    sharesEvents: false as const,
    ...route,
  });
  function replica() {
    const routes = { a: routeOf("a"), b: { ...routeOf("b"), ...ofB } };
    const consumer = place.closing(defineConsumer({ ...place.options, ...more, routes } as never));
    const send = (
      id: number | string,
      { key = "k", to = "a", note = "", type = undefined as string | undefined } = {},
    ) =>
      consumer.route(to as never).fetch(
        new Request("http://localhost/", {
          method: "POST",
          body: JSON.stringify({ id: `${id}`, key, note, type }),
        }),
      );
    const status = async (...given: Parameters<typeof send>) => (await send(...given)).status;
    async function statuses(from: number, to: number, keyOf = (_: number) => "k") {
      const all: number[] = [];
      for (let n = from; n <= to; n++) all.push(await status(n, { key: keyOf(n) }));
      return all;
    }
    const runDue = () => consumer.runDue({ timeLimitMs: 120_000 });
    return { consumer, send, status, statuses, runDue, start: () => consumer.start(quietly) };
  }
  /** Only a consumer that has used the inbox can be paused. */
  const pause = async () => (await replica().runDue(), place.admin.pause("shop", by));
  const retryNow = () => place.admin.retryNow({ consumer: "shop" });
  const waiting = () => place.admin.listWaiting({});
  const isIdle = () => until(waiting, (rows) => rows.every(({ state }) => state === "scheduled"));
  return { ...place, state, replica, pause, retryNow, waiting, isIdle };
}

export const entries = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, i) => `a${from + i}`);
export const fail = (): never => {
  throw new Error("The handler fails.");
};
