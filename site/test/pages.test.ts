// Opens each page of the built site in Chromium. Run `npm run build` first.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import express from "express";
import type { Page } from "playwright-core";
import { openBrowser } from "../../test/console/browser.ts";
import { onTestEnd } from "../../test/support/cleanup.ts";
import { clippedTexts, wrappedCode } from "./clipped-text.ts";

const dist = join(import.meta.dirname, "../dist");
const pages = readdirSync(dist, { recursive: true, encoding: "utf8" }).filter((path) =>
  path.endsWith(".html"),
);
const withScripts = ["index.html", "handlers.html", "reference/cli.html", "reference/options/consumer.html"];
const isCore = (path: string): boolean => !/\/|^architecture\./.test(path);

test("the site at 1,440 pixels", async (t) => {
  const server = express()
    .use(express.static(dist, { maxAge: "1h" }))
    .listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => void server.close());
  const site = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const browser = await openBrowser(t);
  const viewport = { width: 1440, height: 900 };
  const live = await browser.newPage({ viewport });
  // Scripts take most of the time, and add only the outline. So they run only on a few pages.
  const still = await browser.newPage({ viewport, javaScriptEnabled: false });

  async function open(path: string): Promise<Page> {
    const page = withScripts.includes(path) ? live : still;
    await page.goto(`${site}/${path}`);
    if (page === live) await page.waitForFunction("document.querySelector('#app').__vue_app__");
    await page.evaluate("document.fonts.ready.then(() => true)");
    return page;
  }

  await t.test("the check finds code, a table and an outline that are cut off", async () => {
    for (const [path, style] of [
      ["handlers.html", "pre { width: 300px } pre code { white-space: pre !important }"],
      ["reference/cli.html", "td { white-space: nowrap }"],
      ["handlers.html", "#app .outline-link { width: 40px; white-space: nowrap !important }"],
    ] as const) {
      const page = await open(path);
      await page.addStyleTag({ content: style });
      assert.notDeepEqual(await page.evaluate(clippedTexts), [], style);
    }
  });

  await t.test(
    "no text is cut off, every picture loads, and the code of the core pages needs no wrapping",
    async () => {
      assert.ok(pages.length > 80, `${pages.length} pages`);
      const faults: string[] = [];
      for (const path of pages) {
        const page = await open(path);
        const clipped = await page.evaluate(clippedTexts);
        const wrapped = isCore(path) ? await page.evaluate(wrappedCode) : [];
        const missing = await page.evaluate(() =>
          [...document.images].filter((one) => one.naturalWidth === 0).map(({ src }) => src),
        );
        if (clipped.length > 0)
          faults.push(`${path} cuts off ${clipped.length} texts, such as: ${clipped[0]}`);
        faults.push(
          ...wrapped.map((line) => `${path} wraps ${line}`),
          ...missing.map((src) => `${path} lacks ${src}`),
        );
      }
      assert.deepEqual(faults, []);
    },
  );

  await t.test("the home page leads to the tutorial", async () => {
    const page = await open("index.html");
    await page.getByRole("link", { name: "Start the tutorial" }).click();
    await page.getByRole("heading", { name: "See a duplicate" }).waitFor();
    assert.equal(new URL(page.url()).pathname, "/tutorial.html");
  });
});
