import assert from "node:assert/strict";
import { createServer, type AddressInfo } from "node:net";
import { once } from "node:events";
import { test } from "node:test";
import { until } from "../support/wait.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testDesk } from "./desk.ts";
import { linesOf, payments, runCase, type Payment } from "./run-case.ts";
import { finished, saidBy, spawnInbox } from "./run-inbox.ts";
import { moduleHead } from "./consumer-module.ts";

const address = /^Metrics at (http:\S+)$/m;

test("inbox run --metrics shows what became of each message of a stream, while it is running", async (t) => {
  const { spawn } = await runCase(t);
  const fresh = payments(100);
  const conflicts = fresh.slice(0, 3).map((payment) => ({ ...payment, amount: 999 }));
  const never = payments(5, 1_000).map((payment): Payment => ({ ...payment, kind: "never" }));
  const child = spawn("credit", "--source", "-", "--metrics", "0");
  const result = finished(child);
  const url = await saidBy(child, address);
  assert.match(url, /^http:\/\/127\.0\.0\.1:\d+\/metrics$/);
  child.stdin!.write(linesOf([...fresh, ...fresh.slice(10, 30), ...conflicts, ...never]));

  const expected = [
    'inbox_handler_failures_total{inbox_consumer_name="accounting",error_type="handler-rejected"} 5',
    ...Object.entries({ applied: 100, conflict: 3, duplicate: 20, rejected: 5 }).map(
      ([outcome, count]) =>
        `inbox_messages_total{inbox_consumer_name="accounting",inbox_producer_name="shop",inbox_outcome="${outcome}"} ${count}`,
    ),
  ];
  await until(
    async () => {
      const page = await (await fetch(url)).text();
      return page.split("\n").filter((line) => /^inbox_(messages|handler_failures)_total/.test(line));
    },
    (lines) => lines.slice().sort().join() === expected.join(),
  );
  child.stdin!.end();
  assert.equal((await result).code, 3);
});

test("a port that is in use is wrong usage, and nothing is read", async (t) => {
  const { file, run } = await runCase(t);
  const other = createServer().listen(0, "127.0.0.1");
  await once(other, "listening");
  onTestEnd(t, () => void other.close());
  const port = String((other.address() as AddressInfo).port);
  const { code, stdout, stderr } = await run("credit", "--source", file("a", payments(1)), "--metrics", port);
  assert.deepEqual([code, stdout], [2, ""]);
  assert.match(
    stderr,
    new RegExp(
      `^inbox: Another program uses port ${port} of 127\\.0\\.0\\.1\\. Choose another port\\.$`,
      "m",
    ),
  );
});

test("inbox relay serves metrics, too, until it stops", async (t) => {
  const { env, schema, file } = await testDesk(t);
  const module = file(
    "relay.mjs",
    `${moduleHead}
    export default defineConsumer({ name: "shop", schema: "${schema}", pool, destinations: { there: () => sent() } });`,
  );
  const args = ["relay", "--module", module, "--health", "0", "--metrics", "0"];
  const child = spawnInbox(args, { env });
  onTestEnd(t, () => void child.kill("SIGKILL"));
  const result = finished(child);
  // A signal that came before the command listens for one would end it at once.
  const running = saidBy(child, /(Health at)/);
  const page = await (await fetch(await saidBy(child, address))).text();
  assert.match(page, /^inbox_storage_size_bytes\{inbox_table="ledger"\} \d+$/m);
  await running;
  child.kill("SIGTERM");
  assert.equal((await result).code, 0);
});
