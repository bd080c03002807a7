import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setUpLedger } from "../../examples/two-services/ledger/set-up.ts";
import { setUpOrders } from "../../examples/two-services/orders/set-up.ts";
import { readLines } from "../../examples/two-services/receipts/receipt-line.ts";
import { bundle } from "../../scripts/bundle.ts";
import { tenantDatabase } from "../inbox/many-schemas/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { freePorts } from "../support/services/ports.ts";
import { until } from "../support/wait.ts";

const programs = ["orders/service.ts", "orders/relay.ts", "ledger/service.ts", "receipts/service.ts"];

test("an order that is placed twice is entered once, and gets one receipt", async (t) => {
  const [orders, ledger] = [await tenantDatabase(t, []), await tenantDatabase(t, [])];
  await setUpOrders(orders.pool);
  await setUpLedger(ledger.pool);
  const { ordersPort, receiptsPort } = await freePorts(["ordersPort", "receiptsPort"]);
  const directory = mkdtempSync(join(tmpdir(), "two-services-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true }));
  const env = {
    ORDERS_URL: orders.url,
    LEDGER_URL: ledger.url,
    ORDERS_PORT: String(ordersPort),
    RECEIPTS_PORT: String(receiptsPort),
    RECEIPTS_URL: `http://127.0.0.1:${receiptsPort}/`,
    RECEIPTS_FILE: join(directory, "receipts.ndjson"),
  };
  writeFileSync(env.RECEIPTS_FILE, "");
  for (const program of programs) {
    const child = fork(await bundle(join(import.meta.dirname, "../../examples/two-services", program)), {
      env,
      execArgv: [],
    });
    onTestEnd(t, () => void child.kill("SIGKILL"));
  }

  const place = (id: string) =>
    fetch(`http://127.0.0.1:${ordersPort}/`, {
      method: "POST",
      body: JSON.stringify({ id, customer: "ann", cents: 5 }),
    });
  await until(() =>
    place("o1").then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  assert.deepEqual([(await place("o1")).status, (await place("o2")).status], [200, 201]);
  const receipts = await until(
    () => readLines(readFileSync(env.RECEIPTS_FILE, "utf8")).map(({ key }) => key),
    ({ length }) => length >= 2,
  );
  assert.deepEqual(receipts, ['"receipt/o1"', '"receipt/o2"']);
  assert.deepEqual((await ledger.pool.query("select cents::int from account")).rows, [{ cents: 10 }]);
});
