import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import axe, { type AxeResults } from "axe-core";
import { createAdmin } from "../../src/operate/admin.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, openDestination, takeEffects } from "../relay/support.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { chromiumPath, looks, openBrowser, serveConsole } from "./browser.ts";
import { ann, desk } from "./desk.ts";

const dayMs = 86_400_000;
const formOf = (id: string): string => `/cancel?destination=there&producer=orders&id=${id}`;

test("only those who may decide can cancel, with a reason, and the answer is shown", async (t) => {
  const place = await testOutbox(t);
  await place.commit((tx) => place.outbox.sendAll(tx, [effect("later", { delayMs: dayMs }), effect("now")]));
  const reader = desk(place, { who: () => ({ name: "bob", may: "read" }) });
  const { text } = await reader.get("/scheduled");
  assert.ok(text.includes(">later<") && !text.includes(">now<") && !text.includes("/cancel?"));
  assert.equal((await reader.post(formOf("later"), { why: "paid" })).status, 403);
  const { get, preview, submit } = desk(place);
  const [later, now] = [await preview(formOf("later")), await preview(formOf("now"))];
  assert.equal((await later({ why: " " })).status, 400);
  await place.commit((tx) => place.outbox.replace(tx, effect("later", { delayMs: 2 * dayMs })));
  assert.match((await later({ why: "paid" })).text, /Nothing was cancelled[^]*replaced or repaired after/);
  assert.deepEqual(await place.waiting(), ["later", "now"]);
  await openDestination(place.store);
  await takeEffects(place.store);
  assert.match((await now({ why: "paid" })).text, /<h1>It may have been sent/);
  assert.match(
    (await submit(formOf("other"), { ...now.fields, form: "", why: "paid" })).text,
    /<h1>There is no such effect/,
  );
  assert.match((await get(formOf("other"))).location, /\/message\?/);
});

test("in a browser, a scheduled effect is found and cancelled", async (t) => {
  if (!requireOrSkip(t, existsSync(chromiumPath), `there is no ${chromiumPath}`)) return;
  const { store, commit, outbox, waiting } = await testOutbox(t);
  const reminders = Array.from({ length: 52 }, (_, n) =>
    effect(`reminder/<b>${n}&`, {
      delayMs: (n + 1) * dayMs,
      type: "reminder",
      tenant: "acme",
      key: `invoice ${n}`,
    }),
  );
  await commit((tx) => outbox.sendAll(tx, reminders.toReversed()));
  const url = await serveConsole(t, { store, who: () => ann });
  const page = await (await openBrowser(t)).newPage(looks.light);
  async function assertUsable(): Promise<void> {
    await page.evaluate(axe.source);
    const { violations } = await page.evaluate<AxeResults>("axe.run()");
    assert.deepEqual(
      violations.map(({ id }) => id),
      [],
    );
    await page.setViewportSize(looks.phone.viewport);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), true);
    await page.setViewportSize(looks.light.viewport);
  }
  await page.goto(`${url}/waiting`);
  await page.getByRole("link", { name: "Scheduled effects" }).click();
  await page.getByRole("link", { name: "Later ones" }).click();
  await page.waitForURL(/after=/);
  assert.deepEqual(await page.getByRole("rowheader").allTextContents(), [
    "reminder/<b>50&",
    "reminder/<b>51&",
  ]);
  await assertUsable();
  await page.getByRole("link", { name: "Cancel reminder/<b>50&" }).click();
  await page.getByLabel("Reason").fill("paid by phone");
  await assertUsable();
  await page.getByRole("button", { name: "Cancel this effect" }).click();
  await page.getByRole("heading", { name: "Cancelled" }).waitFor();
  await assertUsable();
  await page.getByRole("link", { name: "Its history" }).click();
  await page.locator(".life").getByText("Cancelled").waitFor();
  assert.deepEqual([(await waiting()).length, (await waiting()).includes("reminder/<b>50&")], [51, false]);
  const [decision] = await createAdmin({ store }).decisions();
  assert.deepEqual([decision?.kind, decision?.by, decision?.why], ["cancel", "ann", "paid by phone"]);
});
