import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import axe, { type AxeResults } from "axe-core";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { defineConsumer } from "../../src/index.ts";
import { entryId, put, testStore } from "../operate/quarantine/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { until } from "../support/wait.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { chromiumPath, looks, openBrowser, pagesOf, serveConsole } from "./browser.ts";
import { badNight, failMany } from "./shop.ts";
import { TestRoute } from "../support/route.ts";

/** Opens a page in a window of its own, and fails if the browser complains about it. */
async function visit(
  browser: Browser,
  url: string,
  options: BrowserContextOptions,
  work: (page: Page) => Promise<void>,
): Promise<void> {
  const context = await browser.newContext(options);
  try {
    const page = await context.newPage();
    const complaints: string[] = [];
    page.on("pageerror", (error) => complaints.push(error.message));
    page.on("console", (line) => {
      // A refusal is an answer, too.
      if (line.type() === "error" && !line.text().includes("409")) complaints.push(line.text());
    });
    await page.goto(url);
    await work(page);
    assert.deepEqual(complaints, [], url);
  } finally {
    await context.close();
  }
}

// One browser and one database, because both take seconds to start.
test("the console in a browser", async (t) => {
  if (!requireOrSkip(t, existsSync(chromiumPath), `there is no ${chromiumPath}`)) return;
  const database = await testStore(t);
  const { store, admin, pool } = database;
  await badNight(database);
  const browser = await openBrowser(t);
  const consumer = defineConsumer({
    name: "accounting",
    pool,
    schema: database.schema,
    logger: keepLog().logger,
    redact: ["/card/number"],
    routes: {
      payments: { formerNames: [""], handler: (_message, { tx }) => tx.query("select 1 as one") },
      refunds: { handler: () => undefined },
    },
  });
  onTestEnd(t, () => consumer.close());
  const url = await serveConsole(t, {
    consumer,
    basePath: "/ops/inbox",
    title: "shop",
    who: () => ({ name: "ann", may: "decide" }),
  });
  const conflict = await entryId(store, "pay-9");

  for (const [look, options] of Object.entries(looks)) {
    await t.test(`every page is accessible and fits: ${look}`, async () => {
      await visit(browser, `${url}/`, options, async (page) => {
        for (const path of Object.values(pagesOf(conflict))) {
          await page.goto(url + path);
          await page.evaluate(axe.source);
          // The other looks differ in colours only.
          const rules = look === "light" ? {} : { runOnly: ["color-contrast"] };
          const run = (given: typeof rules): Promise<AxeResults> =>
            (globalThis as unknown as { axe: typeof axe }).axe.run(given);
          const { violations } = await page.evaluate(run, rules);
          const found = violations.map(
            ({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(" ")}`,
          );
          assert.deepEqual(found, [], path);
          const tooWide = await page.evaluate("document.documentElement.scrollWidth - innerWidth");
          assert.ok(Number(tooWide) <= 0, `${path} is ${String(tooWide)} pixels too wide`);
        }
      });
    });
  }

  for (const javaScriptEnabled of [true, false]) {
    const way = javaScriptEnabled ? "with JavaScript" : "without JavaScript";

    await t.test(`an operator retries a whole group, ${way}`, async () => {
      await failMany(pool, { failed: 600, error: `timeout ${way}`, name: way });
      await visit(browser, `${url}/`, { javaScriptEnabled }, async (page) => {
        await page.getByRole("link", { name: /^Problems/ }).click();
        await page.getByRole("link", { name: `timeout ${way}` }).click();
        await page.getByRole("textbox", { name: /^Reason/ }).fill("the network is back");
        await page.getByRole("button", { name: "Retry all 600" }).click();
        const done = page.getByText("ann retried 600 messages.");
        await until(async () => {
          // The page says how far it is. Without a script, people look again.
          if (!javaScriptEnabled) await page.getByRole("link", { name: "Refresh" }).click();
          return done.isVisible();
        });
      });
    });

    await t.test(`an operator filters, selects two entries and retries them, ${way}`, async () => {
      for (const id of ["a", "b", "c"]) await put(store, `${id} ${way}`, { type: way });
      await visit(browser, `${url}/entries`, { javaScriptEnabled }, async (page) => {
        await page.getByLabel("Type", { exact: true }).fill(way);
        await page.getByRole("button", { name: "Filter" }).click();
        await page.waitForURL(/type=/);
        for (const id of ["a", "c"])
          await page.getByLabel(`Select entry ${await entryId(store, `${id} ${way}`)}`).check();
        await page.getByRole("button", { name: "Decide on the selected" }).click();
        await page.waitForURL(/selected=/);
        await page.getByRole("textbox", { name: /^Reason/ }).fill("these two are fine");
        await page.getByRole("button", { name: "Retry all 2" }).click();
        await page.getByText("ann retried 2 messages.").waitFor();
      });
      const left = await admin.listQuarantine({ type: way });
      assert.deepEqual(
        left.map(({ messageId }) => messageId),
        [`b ${way}`],
      );
    });

    await t.test(`an operator mends a payload, sees the difference, and retries it, ${way}`, async () => {
      const id = `mend ${way}`;
      await put(store, id, { payload: '{"amount":"x12","card":{"number":"4111"}}' });
      await visit(
        browser,
        `${url}/entry/${await entryId(store, id)}`,
        { javaScriptEnabled },
        async (page) => {
          const payload = page.getByLabel("Payload to retry with");
          await payload.fill((await payload.inputValue()).replace('"x12"', "12"));
          await page.getByRole("button", { name: "Dry run" }).click();
          await page.getByText("It would be applied").waitFor();
          await page.locator("ins", { hasText: '"amount": 12' }).waitFor();
          await page.getByRole("textbox", { name: /^Reason/ }).fill("x12 is 12");
          await page.getByRole("button", { name: "Retry" }).click();
          await page.getByText("ann repaired it").waitFor();
        },
      );
      const repaired = (await admin.entry(await entryId(store, id)))?.repairedBody?.payload;
      assert.deepEqual(JSON.parse(Buffer.from(repaired!).toString()), {
        amount: 12,
        card: { number: "4111" },
      });
    });
  }

  await t.test("numbers refresh by themselves, and a form that someone fills in stays", async () => {
    await visit(browser, `${url}/problems`, {}, async (page) => {
      await page.clock.install();
      await page.reload();
      await page.getByRole("textbox", { name: /^Reason/ }).fill("half a");
      const number = page.locator("nav b");
      const before = await number.textContent();
      await put(store, "one more");
      await page.clock.runFor(11_000);
      await until(
        () => number.textContent(),
        (text) => text !== before,
      );
      assert.equal(await page.getByRole("textbox", { name: /^Reason/ }).inputValue(), "half a");
    });
  });

  await t.test(
    "the overview gets a new consumer by itself, and its shell commands are folded away",
    async () => {
      await visit(browser, `${url}/`, {}, async (page) => {
        await page.clock.install();
        await page.reload();
        await put(store, "first", { consumer: "newcomer" });
        await page.clock.runFor(11_000);
        await page.getByRole("link", { name: "newcomer", exact: true }).waitFor();
        assert.equal(await page.locator(".cli:visible").count(), 0);
        await page.getByText("Shell command").last().click();
        assert.match((await page.locator(".cli:visible").textContent())!, /inbox status/);
      });
    },
  );

  await t.test("the page of a retried entry tells by itself when the message is applied", async () => {
    await put(store, "watched", { consumer: "watchers" });
    await visit(browser, `${url}/entry/${await entryId(store, "watched")}`, {}, async (page) => {
      await page.getByRole("textbox", { name: /^Reason/ }).fill("the account is there");
      await page.getByRole("button", { name: "Retry" }).click();
      await page.locator(".fate").getByText("Waiting").waitFor();
      await new TestRoute({ store, consumer: "watchers", formerNames: [""] }).work(() => [], {
        untilDrained: true,
      }).finished;
      await page.locator(".fate").getByText("Applied").waitFor();
    });
  });

  await t.test("no long word makes a page or one of its cells too wide", async () => {
    const word = "W".repeat(120);
    await put(store, word, { consumer: word, producer: word, key: word, type: word, error: word.repeat(3) });
    await put(store, word, { key: word, error: word.repeat(3) });
    await pool.query("update source set source = $1 where consumer = 'orders'", [word]);
    await pool.query(
      "update worker set report = jsonb_set(report, '{lastError}', to_jsonb($1::text)) where queue = '>email'",
      [word],
    );
    await admin.pause("orders", { by: word, why: word });
    const long = await serveConsole(t, { store, title: word, who: () => ({ name: word, may: "decide" }) });
    const paths = [
      ...Object.values(pagesOf(await entryId(store, word))),
      ...["problems", "entries", "consumer", "waiting"].map((name) => `/${name}?consumer=${word}`),
      `/message?consumer=${word}&producer=${word}&id=${word}`,
      `/search?q=${word}`,
      "/pause?consumer=orders",
    ];
    const overflowing = `[document.documentElement, ...document.querySelectorAll("tbody :is(th, td), .split > *, .panel")]
      .filter((one) => one.scrollWidth > one.clientWidth + 1).map((one) => one.outerHTML.slice(0, 80))`;
    const tooWide: string[] = [];
    await visit(browser, `${long}/`, {}, async (page) => {
      for (const path of paths) {
        await page.goto(long + path);
        for (const width of [1360, 800, 360]) {
          await page.setViewportSize({ width, height: 800 });
          for (const markup of await page.evaluate<string[]>(overflowing))
            tooWide.push(`${path.slice(0, 30)} at ${width}: ${markup}`);
          const tab = await page
            .getByRole("navigation", { name: "Main" })
            .getByText("Decisions")
            .boundingBox();
          assert.ok(tab!.x + tab!.width <= width);
        }
      }
    });
    assert.deepEqual(tooWide, []);
  });
});
