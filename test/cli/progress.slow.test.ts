import assert from "node:assert/strict";
import { once } from "node:events";
import test from "node:test";
import { onTestEnd } from "../support/cleanup.ts";
import { moduleHead } from "./consumer-module.ts";
import { testDesk } from "./desk.ts";
import { finished, saidBy, spawnInbox } from "./run-inbox.ts";

test("a command that takes long says so on stderr, and services do not", async (t) => {
  const [{ schema, env, file }, locked] = [await testDesk(t), await testDesk(t)];
  const module = file(
    "shop.mjs",
    `${moduleHead}
    export default defineConsumer({ name: "shop", schema: "${schema}", pool, routes: { orders: { handler() {} } }, destinations: { email: { deliver: sent } } });`,
  );
  const services = [["run"], ["relay", "--module"], ["console"]].map((words) =>
    spawnInbox([...words, module], { env }),
  );
  const ended = services.map(finished);
  onTestEnd(t, () => services.forEach((service) => service.kill("SIGKILL")));
  await Promise.all(services.map((service) => once(service.stderr!, "data")));

  const holder = await locked.pool.connect();
  onTestEnd(t, () => holder.release(true));
  await holder.query(`begin; lock table ${locked.schema}.replay`);
  const command = spawnInbox(["replay", "list", "--json", "--schema", locked.schema], { env });
  const result = finished(command);
  await saidBy(command, /^Working \((\d+) s\)$/m);
  await holder.query("commit");
  const { code, stdout } = await result;
  assert.deepEqual([code, stdout], [0, ""]);

  for (const service of services) service.kill("SIGINT");
  for (const { code, stderr } of await Promise.all(ended)) {
    assert.equal(code, 0, stderr);
    assert.doesNotMatch(stderr, /\(\d+ s\)$/m);
  }
});
