import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { bundle } from "../../scripts/bundle.ts";
import { importReleased } from "../../test/releases/build-release.ts";
import { benchServer, median } from "../setup.ts";
import { openShop, type Library, type Shop } from "./shop.ts";

/** Resolves with a rate. */
type Measure = () => Promise<number>;

/** `npm run bench -- webhooks [--only repeats|paused] [--quick]`: a burst of repeats against 0.6.0, and a live route beside a paused one. */
export async function benchWebhooks(args: readonly string[]): Promise<void> {
  const options = { only: { type: "string" }, quick: { type: "boolean" } } as const;
  const { only, quick } = parseArgs({ args: [...args], options }).values;
  if (only !== undefined && only !== "repeats" && only !== "paused")
    throw new Error(`--only takes repeats or paused; got ${only}.`);
  const today = (await import(
    pathToFileURL(await bundle(join(import.meta.dirname, "library.ts"))).href
  )) as Library;
  const server = await benchServer();
  try {
    if (only !== "paused") await repeats(today, server.url, quick ? 200 : 2_000);
    if (only !== "repeats") await besidePause(today, server.url, quick ? 5_000 : 100_000);
  } finally {
    await server.stop();
  }
}

/** Measures both sides by turns, three times after a warm-up, and prints the medians. */
async function compare(title: string, sides: readonly [Measure, Measure]): Promise<void> {
  const rates: [number[], number[]] = [[], []];
  for (const measure of sides) await measure();
  for (const side of [0, 1, 1, 0, 0, 1] as const) rates[side].push(await sides[side]());
  const ratios = rates[0].map((rate, round) => rate / rates[1][round]!);
  const [ratio, lowest, highest] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((one) =>
    one.toFixed(2),
  );
  const [first, second] = rates.map((all) => Math.round(median(all)));
  console.log(`${title}: ${first}/s against ${second}/s. Ratio ${ratio} (${lowest} to ${highest})`);
}

async function rateOf(count: number, work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return (1_000 * count) / (performance.now() - startedAt);
}

/** Sends the webhooks with the numbers from `first` on, `atOnce` at a time. */
async function sendAll(
  shop: Shop,
  route: string,
  { first, count, atOnce }: { readonly first: number; readonly count: number; readonly atOnce: number },
): Promise<void> {
  let next = 0;
  async function sender(): Promise<void> {
    while (next < count)
      if (!(await shop.send(route, first + next++))) throw new Error("A webhook was refused.");
  }
  await Promise.all(Array.from({ length: atOnce }, sender));
}

/** A new connection takes 30 ms, as with TLS and a password. */
async function repeats(today: Library, direct: string, count: number): Promise<void> {
  const target = new URL(direct);
  const proxy = createServer((client) => {
    client.setNoDelay().on("error", () => undefined);
    setTimeout(() => {
      const database = connect(Number(target.port), target.hostname).setNoDelay();
      client.pipe(database.on("error", () => client.destroy())).pipe(client);
    }, 30);
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  const url = Object.assign(new URL(direct), {
    host: `127.0.0.1:${(proxy.address() as AddressInfo).port}`,
  }).href;
  const released = (await importReleased("2f2d290d", ["src/index.ts", "src/senders.ts"])) as Library;
  for (const storeAfterMs of [undefined, 60_000]) {
    const open = (library: Library): Promise<Shop> =>
      openShop(library, { url, names: ["orders"], storeAfterMs });
    const shops = [await open(today), await open(released)] as const;
    try {
      for (const shop of shops) await sendAll(shop, "orders", { first: 0, count, atOnce: 8 });
      const burst = (shop: Shop) => () =>
        rateOf(count, () => sendAll(shop, "orders", { first: 0, count, atOnce: count }));
      const title = `${count} repeats at once, against 0.6.0, with ${storeAfterMs ? "a long" : "the usual"} storeAfterMs`;
      await compare(title, [burst(shops[0]), burst(shops[1])]);
    } finally {
      for (const shop of shops) await shop.stop();
    }
  }
}

/** Both services have a paused route, and only the first has a backlog in it. Each message has its own key. */
async function besidePause(today: Library, url: string, backlog: number): Promise<void> {
  const open = (): Promise<Shop> => openShop(today, { url, names: ["live", "paused"] });
  const shops = [await open(), await open()] as const;
  try {
    for (const { pool, schema } of shops) {
      const admin = today.createAdmin({ store: today.postgres(pool, { schema }) });
      await admin.pause({ consumer: "shop", route: "paused" }, { by: "bench", why: "a backlog" });
    }
    await sleep(2_500);
    const paused = shops[0].consumer.route("paused");
    for (let first = 0; first < backlog; first += 2_500)
      await Promise.all(Array.from({ length: 2_500 }, (_, n) => paused.accept(message(first + n))));
    let sent = backlog;
    const count = 1_000;
    const atOnce = (shop: Shop) => () =>
      rateOf(count, () => sendAll(shop, "live", { first: (sent += count), count, atOnce: 8 }));
    const storedFirst = (shop: Shop) => () => rateOf(count, () => acceptAll(shop, (sent += count), count));
    await compare(`webhooks beside ${backlog} paused messages`, [atOnce(shops[0]), atOnce(shops[1])]);
    await compare(`stored messages beside ${backlog} paused messages`, [
      storedFirst(shops[0]),
      storedFirst(shops[1]),
    ]);
  } finally {
    for (const shop of shops) await shop.stop();
  }
}

const message = (n: number) => ({
  producer: "shopify",
  id: `stored-${n}`,
  key: `order-${n}`,
  payload: "{}",
});

/** Stores messages for the live route, 50 at a time, and lets the worker apply each part. */
async function acceptAll(shop: Shop, first: number, count: number): Promise<void> {
  const route = shop.consumer.route("live");
  for (let done = 0; done < count; done += 50) {
    const goal = shop.handled() + 50;
    await Promise.all(Array.from({ length: 50 }, (_, n) => route.accept(message(first + done + n))));
    while (shop.handled() < goal) await sleep(1);
  }
}
