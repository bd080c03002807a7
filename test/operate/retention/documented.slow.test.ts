import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { postgres } from "../../../src/index.ts";
import { setWindow } from "../../../src/store/retention/set-window.ts";
import { runHere } from "../../cli/in-process.ts";
import { hoursAgo, ledgerCase } from "../reconcile/ledger-case.ts";
import { inlineCodeOf, runExample } from "../../support/run-example.ts";
import { brokerModule } from "../../brokers/documented-programs.ts";
import { caughtUp, hour } from "./cleanup-case.ts";

const root = join(import.meta.dirname, "../../..");
const page = "docs/operations/retention.md";

test("the example of docs/operations/retention.md plans", async (t) => {
  const database = await ledgerCase(t);
  const program = `${brokerModule("rabbitmq").replace("export default", "const consumer =")}
    import { kafkaFacts, measureLedger, retentionPlan } from "transactional-inbox/retention";
    const day = 86_400_000;
    const plan = retentionPlan({
      brokers: [kafkaFacts("payments", { "retention.ms": String(7 * day), "segment.ms": String(day) })],
      declared: { longestOutageMs: 2 * day, producerRetryMs: day, restoreMs: 7 * day, partnerRetryMs: 0 },
      ${inlineCodeOf(page, "measured:")},
    });
    console.log(plan.decides?.name, plan.windowMs / day, plan.undeclared.length);
    await consumer.close();`;
  const output = await runExample(t, database, "retention", program, {});
  assert.equal(output, "restore 10 4\n");
});

test("the commands of docs/operations/retention.md do what the page says", async (t) => {
  const { url, schema, pool, fill } = await ledgerCase(t);
  await fill([
    { id: "order-17", producer: "shop", at: hoursAgo(1) },
    { id: "click-1", producer: "clicks", at: hoursAgo(1) },
    { id: "order-18", producer: "shop", at: hoursAgo(24 * 15) },
    { id: "order-19", producer: "shop", at: hoursAgo(24 * 20) },
  ]);
  for (const source of ["kafka:payments-v1", "kafka:payments-v2"]) {
    await caughtUp(pool, { source, sinceHours: 24 * 30 });
  }
  await pool.query("update source set advanced_at = null where source = 'kafka:payments-v1'");
  await setWindow(postgres(pool, { schema }), { consumer: "accounting" }, 14 * 24 * hour, {
    by: "test",
    why: "test",
  });
  const text = [page, "docs/operations/erasing.md"]
    .map((path) => readFileSync(join(root, path), "utf8"))
    .join("");
  const blocks = [...text.matchAll(/^```sh\n([\s\S]*?)^```/gm)];
  const commands = blocks
    .flatMap(([, block = ""]) => block.trim().split("\n"))
    .filter((command) => !command.includes("retention plan"));
  const said: string[] = [];
  for (const command of commands) {
    const words = [...command.matchAll(/"([^"]*)"|(\S+)/g)].map(([, quoted, word]) => quoted ?? word ?? "");
    const { code, stdout, stderr } = await runHere([...words.slice(1), "--schema", schema], {
      env: { DATABASE_URL: url },
    });
    said.push(`${code} ${stdout}${stderr}`);
  }
  const [status, retire, clean, clicks, forever, tried, erased] = said;
  assert.equal(said.length, 7);
  assert.match(status!, /^3 [^]*kafka:payments-v1.*starting/);
  assert.match(status!, /No ids of accounting are deleted: waits for kafka:payments-v1/);
  assert.match(retire!, /^0 /);
  assert.match(clean!, /^0 Deleted 2 ids/);
  assert.match(clicks!, /^0 [^]*accounting from clicks are kept for 2d/);
  assert.match(forever!, /^0 [^]*accounting are kept forever/);
  for (const erasure of [tried!, erased!]) assert.match(erasure, /^0 Nothing of order-17 is kept but its id/);
});
