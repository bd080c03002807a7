// Compares handlers that request a reminder with a delayed `send`, and with `setTimer`.
import type { MessageHandler } from "../../src/index.ts";
import { median } from "../setup.ts";
import { startService } from "./service.ts";

const atOnce = 8;

const reminder = (id: string) => ({
  destination: "remind",
  id,
  json: {},
  notBefore: new Date(Date.now() + 86_400_000),
});

/** The last one moves the timers that the one before it has set. */
const handlers: Readonly<Record<string, MessageHandler>> = {
  send: ({ key }, { outbox }) => void outbox.send(reminder(`sent/${key}`)),
  set: ({ key }, { outbox }) => outbox.setTimer(reminder(`set/${key}`)),
  move: ({ key }, { outbox }) => outbox.setTimer(reminder(`set/${key}`)),
};

const titles = ["a delayed send", "setTimer, new", "setTimer, moved"];

/** The handlers take turns, so that all meet the same noise. The first turn only warms them up. */
export async function measureTimers(url: string, turns: number, messages: number): Promise<void> {
  const routes = Object.fromEntries(Object.entries(handlers).map(([name, handler]) => [name, { handler }]));
  await using service = await startService(url, "timers", {
    routes: { ...routes, remind: { handler: () => undefined } },
    destinations: { remind: { route: "remind" } },
  });
  const sides = Object.keys(handlers).map((name) => ({
    name,
    rates: [] as number[],
    counts: [] as number[],
  }));
  for (let turn = 0; turn <= turns; turn++)
    for (const { name, rates, counts } of sides) {
      const keys = Array.from({ length: messages }, (_, n) => `${turn}-${n}`).values();
      const route = service.consumer.route(name);
      async function work(): Promise<void> {
        for (const key of keys)
          await route.process({ producer: "shop", id: `${name}/${key}`, key, json: {} });
      }
      let ms = 0;
      const statements = await service.statementsOf(async () => {
        const beganAt = performance.now();
        await Promise.all(Array.from({ length: atOnce }, work));
        ms = performance.now() - beganAt;
      });
      if (turn === 0) continue;
      rates.push((1_000 * messages) / ms);
      counts.push(statements / messages);
    }
  for (const [at, { rates, counts }] of sides.entries()) {
    const ratio = (median(rates) / median(sides[0]!.rates)).toFixed(2);
    console.log(
      `${titles[at]}: ${Math.round(median(rates))} messages a second (${ratio}); ${median(counts).toFixed(1)} statements for each`,
    );
  }
}
