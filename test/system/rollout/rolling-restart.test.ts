import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { join } from "node:path";
import { test } from "node:test";
import { bundle } from "../../../scripts/bundle.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { installInbox, testDatabase } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { brokers } from "./brokers.ts";
import { Platform, type Replica } from "./platform.ts";

const secret = "a-secret-of-the-hook";

/** Sends a push once, as GitHub does. Resolves with the status, or with the reason why there is none. */
function push(url: string | undefined, id: string): Promise<number | string> {
  if (url === undefined) return Promise.resolve("no replica is ready");
  const body = JSON.stringify({ after: id, repository: { id: 7, full_name: "example/shop" } });
  const headers = {
    "content-type": "application/json",
    "x-github-event": "push",
    "x-github-delivery": id,
    "x-hub-signature-256": `sha256=${createHmac("sha256", secret).update(body).digest("hex")}`,
  };
  return fetch(`${url}/webhooks/github`, { method: "POST", headers, body }).then(
    ({ status }) => status,
    (error: Error) => String(error.cause),
  );
}

for (const [name, open] of Object.entries(brokers))
  test(`${name}: a rolling restart under npm start, while the broker restarts, answers every webhook and loses nothing`, async (t) => {
    const payments = await open(t);
    if (payments === undefined) return;
    const { url, schema, pool } = await testDatabase(t);
    await installInbox({ url, schema });
    await pool.query("create table booked (id text not null)");
    const booked = async (): Promise<string[]> =>
      (await pool.query<{ id: string }>("select id from booked")).rows.map(({ id }) => id);
    const platform = new Platform(t, await bundle(join(import.meta.dirname, "replica.ts")), {
      DATABASE_URL: url,
      SCHEMA: schema,
      SECRET: secret,
      BROKER: name,
      BROKER_ADDRESS: payments.address,
    });
    const launch = async (): Promise<Replica> => (await platform.launch()) ?? assert.fail(platform.log);
    const stop = async (replica: Replica): Promise<void> =>
      assert.equal(await replica.stop(), 0, platform.log);

    const sent: string[] = [];
    const publish = (): Promise<void> => {
      const ids = Array.from({ length: 60 }, (_, n) => `payment-${sent.length + n}`);
      sent.push(...ids);
      return payments.publish(ids.map((id) => JSON.stringify({ id })));
    };

    const [first, second] = await Promise.all([launch(), launch()]);
    const answers: Promise<number | string>[] = [];
    const traffic = setInterval(() => {
      const id = `push-${answers.length}`;
      sent.push(id);
      answers.push(push([...platform.inRotation][answers.length % platform.inRotation.size], id));
    }, 150);
    onTestEnd(t, () => clearInterval(traffic));
    await publish();
    await until(
      booked,
      (ids) => ids.some((id) => id.startsWith("payment")),
      () => platform.log,
    );

    await payments.broker.stop();
    await stop(first);
    // A replica that cannot connect may end before it looks ready. The platform then starts another.
    const early = await platform.launch();
    await payments.broker.start();
    const third = early ?? (await launch());
    await publish();
    await stop(second);
    const fourth = await launch();
    await publish();

    clearInterval(traffic);
    const refused = (await Promise.all(answers)).filter((status) => status !== 202 && status !== 204);
    assert.deepEqual(refused, [], platform.log);
    await until(
      booked,
      (ids) => new Set(ids).size === sent.length,
      () => platform.log,
    );
    await Promise.all([stop(third), stop(fourth)]);
    assert.deepEqual((await booked()).sort(), sent.sort());
    t.diagnostic(`${answers.length} webhooks, ${sent.length - answers.length} messages`);
  });
