import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { installPackages } from "./support/install-packages.ts";
import { exampleDatabase, runElsewhere } from "./support/run-example.ts";

const directory = await installPackages("runtimes", {
  bun: "1.5.0",
  deno: "2.9.6",
  "@neondatabase/serverless": "1.2.2",
  pg: "8.23.1",
  saxes: "6.0.0",
});
const bin = (name: string): string => join(directory, "node_modules/.bin", name);
const commands = {
  Bun: [bin("bun"), "--no-install"],
  Deno: [bin("deno"), "run", "-A", "--no-config", "--node-modules-dir=manual"],
};
const env = { DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1", NO_COLOR: "1" };

const code = `
  import { createHmac } from "node:crypto";
  import { once } from "node:events";
  import { createServer } from "node:net";
  import pg from "pg";
  import { createAdmin, defineConsumer, sent } from "transactional-inbox";
  const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
  const seen = {};
  const shop = defineConsumer({
    name: "shop",
    pool,
    retry: { maxAttempts: 1 },
    routes: {
      github: {
        format: "github",
        webhook: { verify: { scheme: "github", secret: "secret" } },
        async handler({ id }, { tx, outbox }) {
          await tx.query("update account set balance = balance + 5");
          outbox.send({ destination: "mail", json: { id } });
        },
      },
      calls: { handler: async () => void (await fetch(url)) },
    },
    destinations: { mail: { deliver: mail, retry: { maxAttempts: 1, delayMs: 10 } } },
  });

  const receiver = shop.route("github").fetch;
  const listening = { hostname: "127.0.0.1", port: 0 };
  const server = globalThis.Bun?.serve({ ...listening, fetch: receiver }) ?? Deno.serve({ ...listening, onListen() {} }, receiver);
  const post = async (secret) => {
    const signature = "sha256=" + createHmac("sha256", secret).update("{}").digest("hex");
    const headers = { "x-github-delivery": "d1", "x-hub-signature-256": signature };
    const response = await fetch("http://127.0.0.1:" + (server.port ?? server.addr.port), { method: "POST", headers, body: "{}" });
    await response.text();
    return response.status;
  };
  seen.webhooks = [await post("secret"), await post("secret"), await post("wrong")];

  const cutting = createServer((socket) => socket.once("data", () => socket.destroy())).listen(0, "127.0.0.1");
  await once(cutting, "listening");
  const url = "http://127.0.0.1:" + cutting.address().port;
  const call = async (id) => (await shop.route("calls").process({ producer: "shop", id, payload: "{}" }).catch((error) => error.results[0])).outcome;
  seen.cut = await call("cut");
  await new Promise((resolve) => cutting.close(resolve));
  seen.refused = await call("refused");

  seen.sends = 0;
  const third = Promise.withResolvers();
  async function mail() {
    if (++seen.sends <= 2) await fetch(url);
    third.resolve();
    return sent();
  }
  const service = await shop.start({ port: false, signals: false });
  await third.promise;

  seen.quarantined = await createAdmin({ store: await shop.store() }).countQuarantine();
  seen.balance = (await pool.query("select balance from account")).rows[0].balance;
  await (server.stop?.() ?? server.shutdown());
  await service.stop();
  await pool.end();
  console.log(JSON.stringify(seen));`;

for (const [name, command] of Object.entries(commands)) {
  test(`on ${name}, a webhook is applied once, and a fetch that gets no answer uses up no attempt`, async (t) => {
    const { stdout } = await runElsewhere(t, await exampleDatabase(t), {
      name,
      code,
      env,
      directory,
      command,
    });
    assert.deepEqual(JSON.parse(stdout), {
      webhooks: [204, 204, 401],
      cut: "failed",
      refused: "failed",
      sends: 3,
      quarantined: 0,
      balance: "5",
    });
  });
}

test("Bun.SQL and the HTTP client of Neon are refused by their names", async (t) => {
  const code = `
    import { postgres } from "transactional-inbox";
    import { neon } from "@neondatabase/serverless";
    for (const client of [new Bun.SQL(process.env.DATABASE_URL), neon("postgres://user:unused@localhost/none")]) {
      try {
        postgres(client);
      } catch (error) {
        console.log(error.message);
      }
    }`;
  const { stdout } = await runElsewhere(t, await exampleDatabase(t), {
    name: "bun-sql",
    code,
    env,
    directory,
    command: commands.Bun,
  });
  assert.match(stdout, /was given Bun\.SQL\..*"pg"/);
  assert.match(stdout, /was given the HTTP client of Neon\..*new Pool/);
});
