import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import axe, { type AxeResults } from "axe-core";
import { defineConsumer } from "../../src/index.ts";
import { message, shop } from "../consumer/support.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { chromiumPath, looks, openBrowser, serveConsole } from "./browser.ts";
import { ann } from "./desk.ts";

test("in a browser, someone gives up on failed messages", { timeout: 300_000 }, async (t) => {
  if (!requireOrSkip(t, existsSync(chromiumPath), `there is no ${chromiumPath}`)) return;
  const { options, closing, store, admin } = await shop(t);
  const routes = {
    orders: { handler: () => Promise.reject(new Error("The tax service has no such customer.")) },
  };
  const retry = { delayMs: 3_600_000, maxDelayMs: 3_600_000 };
  const consumer = closing(defineConsumer({ ...options, retry, routes }));
  for (const n of [1, 2, 3])
    await consumer
      .route("orders")
      .accept({ ...message(`evt-${n}`, `customer-${n}`), type: "customer.updated" });
  await consumer.runDue({ timeLimitMs: 120_000 });
  const url = await serveConsole(t, { store, who: () => ann });
  const page = await (await openBrowser(t)).newPage(looks.light);
  page.setDefaultTimeout(120_000);
  await page.goto(`${url}/waiting`);
  await page.getByRole("link", { name: "Give up on failed messages" }).click();
  await page.getByLabel("Reason").fill("a rollback");
  await page.getByLabel("To confirm, type 3").fill("3");
  await page.evaluate(axe.source);
  assert.deepEqual((await page.evaluate<AxeResults>("axe.run()")).violations, []);
  await page.getByRole("button", { name: "Quarantine 3 messages" }).click();
  await page.getByRole("heading", { name: "Quarantined 3 of 3 messages" }).waitFor();
  assert.equal(await admin.countQuarantine(), 3);
});
