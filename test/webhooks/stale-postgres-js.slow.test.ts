import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { after, test } from "node:test";
import postgres3 from "postgres";
import postgres4 from "postgres-4";
import { defineConsumer, sql } from "../../src/index.ts";
import { github } from "../../src/senders.ts";
import { createTestKit } from "../../src/testing.ts";
import { keepLog } from "../support/log.ts";
import { testUrl } from "../support/postgres.ts";

const kit = await createTestKit({
  url: await testUrl(),
  prepare: (db) => db.query("create table applied (n int)"),
});
const { hostname, port } = new URL(kit.url);
const headers = { "x-github-event": "push", "x-github-hook-id": "1" };
const sockets: Socket[] = [];
/** How the proxy ends each connection that it has forgotten, at its next use. */
const stale = new Map<Socket, "resetAndDestroy" | "destroy">();
const proxy = createServer({ noDelay: true }, (client) => {
  const server = connect({ host: hostname, port: Number(port || 5432), noDelay: true });
  sockets.push(client);
  client.on("data", (data) => (stale.has(client) ? client[stale.get(client)!]() : server.write(data)));
  client.on("error", () => undefined).on("close", () => server.destroy());
  server.on("error", () => undefined).pipe(client);
});
await once(proxy.listen(0, "127.0.0.1"), "listening");
const host = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
after(async () => {
  await kit.close();
  proxy.close();
});

for (const [version, postgres] of [
  ["3.4", postgres3],
  ["4", postgres4 as unknown as typeof postgres3],
] as const)
  for (const max of [1, 2, 10])
    for (const end of ["resetAndDestroy", "destroy"] as const)
      test(`postgres.js ${version} loses no webhook if its ${max} connections are stale (${end})`, async (t) => {
        const db = postgres(Object.assign(new URL(kit.url), { host }).href, { max });
        t.after(() => kit.reset().then(() => db.end({ timeout: 0 })));
        const shop = await kit.use(
          defineConsumer({
            name: "shop",
            pool: () => db,
            logger: keepLog().logger,
            routes: {
              github: {
                webhook: github({ secret: "a-test-secret" }),
                handler: () => sql`insert into applied default values`,
              },
            },
          }),
        );
        let count = 0;
        const post = async (): Promise<number> =>
          (await kit.webhook(shop.route("github"), { id: `${++count}`, headers, json: { count } })).status;
        await post();
        for (const atOnce of [1, 4]) {
          const all = await Promise.all(Array.from({ length: max }, () => db.reserve()));
          for (const one of all) one.release();
          for (const socket of sockets.splice(0)) stale.set(socket, end);
          const statuses = await Promise.all(Array.from({ length: atOnce }, post));
          // Without a worker, a stored webhook gets 503 too.
          const { rowCount } = await kit.pool.query(
            "select from applied union all select from inbox.waiting",
          );
          assert.equal(rowCount, count, statuses.join());
        }
      });
