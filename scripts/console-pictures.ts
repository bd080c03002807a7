// Makes the pictures of the README and docs/operations/console.md. With a directory, writes every page there, in each look.
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Page } from "playwright-core";
import { openBrowser, looks, pagesOf, serveConsole } from "../test/console/browser.ts";
import { badNight } from "../test/console/shop.ts";
import { migrate } from "../src/store/schema/install.ts";
import { createAdmin } from "../src/operate/admin.ts";
import { postgres } from "../src/store/postgres.ts";
import { entryId } from "../test/operate/quarantine/support.ts";
import { testPool } from "../test/support/postgres.ts";
import { startTestServer } from "../test/support/server.ts";
import { hiding } from "../test/support/hiding.ts";

const documented = ["overview-light", "problems-light", "entry-dark"];

const [given] = process.argv.slice(2);
const directory = resolve(given ?? join(import.meta.dirname, "../docs/console"));
mkdirSync(directory, { recursive: true });

// With "fsync", because the overview would warn of its absence.
const server = await startTestServer({ fsync: "on" });
process.env["TEST_DATABASE_URL"] = server.url;
const ends: (() => Promise<void> | void)[] = [];
const scope = { after: (end: () => Promise<void> | void) => void ends.push(end) };
try {
  const schema = "inbox";
  const pool = await testPool(scope, { schema });
  await migrate(pool);
  const store = postgres(pool);
  await badNight({ url: server.url, schema, pool, store, admin: createAdmin({ store }) });
  const browser = await openBrowser(scope);
  const who = () => ({ name: "ann", may: "decide" }) as const;
  const url = await serveConsole(scope, {
    store: hiding(store, { redact: ["/card/number"] }),
    who,
    title: "shop, production",
  });
  for (const [look, options] of Object.entries(looks)) {
    const page = await browser.newPage(options);
    for (const [name, path] of Object.entries(pagesOf(await entryId(store, "pay-9")))) {
      if (given === undefined && !documented.includes(`${name}-${look}`)) continue;
      await page.goto(url + path);
      const file = join(directory, `${name}-${look}.png`);
      if (given !== undefined) await page.screenshot({ path: file, fullPage: true });
      else await page.screenshot({ path: file, clip: await filledPart(page) });
    }
  }
} finally {
  for (const end of ends.reverse()) await end();
  await server.stop();
}

/** The window, without the empty space below a short page. */
async function filledPart(page: Page): Promise<{ x: number; y: number; width: number; height: number }> {
  const { y, height } = (await page.locator("main").boundingBox())!;
  const window = page.viewportSize()!;
  return { x: 0, y: 0, width: window.width, height: Math.min(window.height, y + height) };
}
