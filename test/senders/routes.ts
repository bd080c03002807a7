import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import * as index from "../../src/index.ts";
import * as senders from "../../src/senders.ts";
import { shop } from "../consumer/support.ts";
import { requestOf, type Sent } from "./events.ts";
import { cases } from "./support.ts";

export const current = { ...index, ...senders };

interface Opening {
  /** Default: today's code. */
  readonly release?: typeof current;
  /** Runs before the message is booked. */
  readonly before?: ((message: index.Message) => unknown) | undefined;
  readonly options?: Partial<Pick<index.ConsumerDefinition, "name" | "pool" | "payloadKeys">>;
  readonly storeAfterMs?: number;
  readonly protect?: index.Protection;
  /** More options of each route. */
  readonly route?: { readonly history?: string; readonly ignore?: () => boolean };
}

/** A database, and a way to open consumers on it that have a route for each sender. Their handlers book each message's type and id. */
export async function senderRoutes(t: TestContext) {
  const place = await shop(t);
  function open({
    release = current,
    before,
    options,
    storeAfterMs = 600_000,
    protect,
    route,
  }: Opening = {}) {
    async function handler(message: index.Message, { tx }: index.RouteContext): Promise<void> {
      await before?.(message);
      await tx.query("insert into public.booking (entry) values ($1)", [`${message.type} ${message.id}`]);
    }
    const routes = Object.entries(cases).map(([name, { secret }]) => {
      const given = { secret, storeAfterMs, ...(name === "meta" && { verifyToken: "token" }) };
      return [name, { webhook: release[name as "stripe"](given), handler, protect, ...route }] as const;
    });
    const consumer = place.closing(
      release.defineConsumer({ ...place.options, ...options, routes: Object.fromEntries(routes) }),
    );
    const status = async (sent: Sent): Promise<number> =>
      (await consumer.route(sent.sender).fetch(requestOf(sent))).status;
    /** Sends requests in turn. Each must be acknowledged. */
    async function send(...all: readonly Sent[]): Promise<void> {
      for (const sent of all) assert.ok((await status(sent)) < 300, JSON.stringify(sent));
    }
    return { consumer, status, send };
  }
  const entries = async () =>
    (await place.admin.listQuarantine({ status: "open", limit: 1_000 })).toSorted(
      (a, b) => Number(a.id) - Number(b.id),
    );
  const codes = async (): Promise<string[]> => (await entries()).map(({ code }) => code);
  return { ...place, open, entries, codes };
}
