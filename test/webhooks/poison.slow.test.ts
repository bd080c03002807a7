import assert from "node:assert/strict";
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { bundle } from "../../scripts/bundle.ts";
import { shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { send } from "./support.ts";

const program = await bundle(join(import.meta.dirname, "killed-by-webhook.ts"));

/** Starts the service whenever it is not running, as a supervisor does. */
async function supervised(t: TestContext, leaseMs: number) {
  const place = await shop(t);
  let [child, port]: [ChildProcess | undefined, number] = [undefined, 0];
  onTestEnd(t, () => void child?.kill("SIGKILL"));
  async function revive() {
    while (child?.connected !== true) {
      child = fork(program, [place.url, `${leaseMs}`], { execArgv: [] });
      [port] = (await Promise.race([once(child, "message"), once(child, "exit")])) as [number];
    }
  }
  async function deliver(id: string) {
    await revive();
    const exited = once(child!, "exit");
    return send(port, { path: "/webhooks/hook", body: JSON.stringify({ id }) }).then(
      ({ status, body }) => (status === 200 ? body.toString() : status),
      () => exited.then(() => "died"),
    );
  }
  const everStored = async () =>
    (
      await place.pool.query<{ last: string | null }>(
        "select pg_sequence_last_value('inbox.position') as last",
      )
    ).rows[0]!.last;
  return { ...place, revive, deliver, everStored };
}

test("a webhook that kills its process is kept from its second delivery, before any lease has run out", async (t) => {
  const { deliver, admin, bookings, everStored, pool } = await supervised(t, 600_000);
  assert.deepEqual([await deliver("before"), await everStored()], [204, null]);
  assert.deepEqual([await deliver("poison"), await deliver("poison")], ["died", "died"]);
  assert.deepEqual(
    (await admin.listWaiting({})).map(({ messageId }) => messageId),
    ["poison"],
  );
  // After five seconds, the worker would try the copy, and die during another delivery.
  await pool.query("update inbox.waiting set due_at = now() + interval '1 hour'");
  // Other webhooks are stored first too, and get their usual answers.
  const answers = [];
  for (const id of ["poison", "after", "after", "before", "answered", "refused"])
    answers.push(await deliver(id));
  assert.deepEqual(
    [answers, await bookings()],
    [
      [503, 204, 204, 204, "thanks", 403],
      ["before", "after"],
    ],
  );
});

test("a webhook that kills its process reaches quarantine without its sender, and a repeat leaves it there", async (t) => {
  const { deliver, revive, admin } = await supervised(t, 1_000);
  assert.deepEqual([await deliver("poison"), await deliver("poison")], ["died", "died"]);
  await until(() => revive().then(() => admin.countQuarantine()));
  assert.deepEqual([await deliver("poison"), await deliver("after")], [202, 204]);
  assert.deepEqual(
    (await admin.listQuarantine({})).map(({ code }) => code),
    ["crashed"],
  );
});
