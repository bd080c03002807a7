// Sends each form of `form-rows.ts` in each way that a person can, while the items around it change.
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { test, type TestContext } from "node:test";
import axe, { type AxeResults } from "axe-core";
import type pg from "pg";
import type { Locator, Page } from "playwright-core";
import { shop } from "../consumer/support.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { gate, inTime } from "../support/wait.ts";
import { chromiumPath, looks, openBrowser, serveConsole } from "./browser.ts";
import { ann } from "./desk.ts";
import { rows, type Changes, type FormRow } from "./form-rows.ts";
import { Scene } from "./form-scene.ts";

const reason = "the incident is over";

/** Names an action by where its button posts to: `/entry discard`. */
const actionName = (address: string, kind: string | null | undefined): string =>
  `${/^\/[\w-]*/.exec(address)![0]} ${kind ?? ""}`.trim();

/** The actions that the rows of each file have sent. */
const sentBy = new Map<string, Set<string>>();

/** An operator in front of one row's form. */
class Operator {
  readonly row: FormRow;
  readonly scene: Scene;
  readonly page: Page;
  url = "";
  /** Runs before the answer to each form goes back. */
  onPost = (): Promise<void> => Promise.resolve();
  /** If set, the preview comes back as it was, as from a browser's cache. */
  isRestoring = false;

  private constructor(row: FormRow, scene: Scene, page: Page) {
    [this.row, this.scene, this.page] = [row, scene, page];
  }

  /** Opens the preview, and then lets the items change. */
  static async open(t: TestContext, row: FormRow, { pool, page }: Stage): Promise<Operator> {
    const scene = await Scene.open(t, pool);
    const operator = new Operator(row, scene, page);
    const path = await row.arrange(scene);
    const cache = new Map<string, Response>();
    const options = { consumer: scene.consumer, who: () => ann };
    operator.url = await serveConsole(t, options, (pages) => async (request) => {
      if (request.method === "GET") {
        if (operator.isRestoring) return cache.get(request.url)!.clone();
        const response = await pages(request);
        if (!cache.has(request.url)) cache.set(request.url, response.clone());
        return response;
      }
      const body = new URLSearchParams(await request.text());
      const sent = sentBy.get(row.file) ?? new Set();
      sentBy.set(row.file, sent.add(actionName(new URL(request.url).pathname, body.get("do"))));
      const { method, headers } = request;
      const [response] = await Promise.all([
        pages(new Request(request.url, { method, headers, body })),
        operator.onPost(),
      ]);
      return response;
    });
    await page.goto(operator.url + path);
    await row.prepare?.(page, scene);
    await operator.fill(row.heading);
    await row.meanwhile(scene);
    return operator;
  }

  form(heading = this.row.heading): Locator {
    return this.page.getByRole("form", { name: heading });
  }

  async fill(heading: RegExp): Promise<void> {
    const form = this.form(heading);
    await form.getByLabel(/recorded with your name/).fill(reason);
    const number = /To confirm, type (\d+)/.exec(await form.innerText())?.[1];
    if (number !== undefined) await form.getByLabel("To confirm").fill(number);
  }

  /** Does something that loads a page, and waits for that page. */
  async load(gesture: () => Promise<unknown>): Promise<void> {
    await Promise.all([this.page.waitForEvent("load"), gesture()]);
  }

  click = (heading?: RegExp): Promise<void> =>
    this.load(() => this.form(heading).getByRole("button").first().click());

  /** Asserts that a step changes exactly these items, and records exactly this decision. */
  async expect(step: () => Promise<unknown>, changes: Changes, decision?: string): Promise<void> {
    const { scene, page } = this;
    const [before, [newest]] = [await scene.states(), await scene.admin.decisions(1)];
    await step();
    const after = await scene.states();
    const changed = Object.keys({ ...before, ...after }).filter((id) => before[id] !== after[id]);
    const shown = `The page says: ${await page.getByRole("main").innerText()}`;
    const made = (await scene.admin.decisions(5)).filter(({ id }) => Number(id) > Number(newest?.id ?? 0));
    const found = {
      changes: Object.fromEntries(changed.map((id) => [id, after[id] ?? "gone"])),
      decisions: made.map(({ kind, by, why }) => [kind, by, why]),
    };
    const expected = { changes, decisions: decision === undefined ? [] : [[decision, ann.name, reason]] };
    assert.deepEqual(found, expected, `${JSON.stringify({ found, expected }, null, 1)}\n${shown}`);
  }

  async expectResult(): Promise<void> {
    assert.match(await this.page.getByRole("main").innerText(), this.row.result);
    assert.equal(await this.page.getByRole("alert").count(), this.row.decision === undefined ? 1 : 0);
  }

  /** Sends the form with a gesture, checks all that follows from it, and resolves with the address of the result. */
  async confirm(gesture: () => Promise<unknown>): Promise<string> {
    const { row, scene, page } = this;
    await this.expect(gesture, row.changes, row.decision);
    await this.expectResult();
    assert.deepEqual(await scene.work(), row.succeed);
    return page.url();
  }

  /** Asserts that a gesture only shows the first result again. */
  async repeat(gesture: () => Promise<unknown>, address: string): Promise<void> {
    await this.expect(gesture, {});
    assert.equal(this.page.url(), address);
    await this.expectResult();
  }
}

interface Stage {
  readonly pool: pg.Pool;
  readonly page: Page;
}

/** The first answer waits for the second click, so the browser really sends both and shows only the second answer. */
async function doubleClick(operator: Operator): Promise<void> {
  const button = operator.form().getByRole("button").first();
  await button.scrollIntoViewIfNeeded();
  const { x, y } = (await button.boundingBox())!;
  const [first, second] = [gate(), gate()];
  const gates = [first, second];
  operator.onPost = () => (gates.shift()!.open(), second.opened);
  await operator.confirm(() =>
    operator.load(async () => {
      await operator.page.mouse.click(x + 5, y + 5);
      await inTime("the first click has sent the form", first.opened);
      await operator.page.mouse.click(x + 5, y + 5);
    }),
  );
  assert.equal(gates.length, 0);
}

async function reload(operator: Operator): Promise<void> {
  const { page, row, scene } = operator;
  await page.evaluate(axe.source);
  assert.deepEqual((await page.evaluate<AxeResults>("axe.run('main')")).violations, []);
  const address = await operator.confirm(() => operator.click());
  await row.later(scene);
  await operator.repeat(() => page.reload(), address);
}

/** Some browsers restore the old preview. Others load it anew, and then it is a new preview. */
async function back(operator: Operator): Promise<void> {
  const { page, row, scene } = operator;
  const address = await operator.confirm(() => operator.click());
  await row.later(scene);
  const prepareAgain = async (): Promise<void> => {
    for (const summary of await page.getByText(/^Discard.* instead$/).all()) await summary.click();
  };
  operator.isRestoring = true;
  await page.goBack();
  operator.isRestoring = false;
  await prepareAgain();
  await operator.fill(row.heading);
  await operator.repeat(() => operator.click(), address);

  await operator.expect(() => page.goBack(), {});
  const { anew } = row;
  if (anew === undefined) return assert.equal(await page.getByLabel(/recorded with your name/).count(), 0);
  await prepareAgain();
  await operator.fill(anew.heading);
  await operator.expect(() => operator.click(anew.heading), anew.changes, row.decision);
}

/** Follows the links from the first page, a few of each kind, and names the actions of all forms that are posted. */
async function crawl(url: string): Promise<ReadonlySet<string>> {
  const [addresses, visits, actions] = [new Set(["/"]), new Map<string, number>(), new Set<string>()];
  for (const address of addresses) {
    const kind = address.replace(/\d+|=[^&]*/g, "");
    if (visits.set(kind, (visits.get(kind) ?? 0) + 1).get(kind)! > 3) continue;
    const text = (await (await fetch(url + address)).text()).replaceAll("&#38;", "&");
    for (const [, to] of text.matchAll(/<a [^>]*?href="(\/[^"#]*)/g)) addresses.add(to!);
    for (const [form] of text.matchAll(/<form [^>]*method="post"[^]*?<\/form>/gi))
      for (const [button] of form.matchAll(/<button[^>]*>/g))
        actions.add(actionName(/ action="([^"]*)"/.exec(form)![1]!, / value="([^"]*)"/.exec(button)?.[1]));
  }
  return actions;
}

test("each form changes exactly what it has shown, and only once", { timeout: 1_500_000 }, async (t) => {
  if (!requireOrSkip(t, existsSync(chromiumPath), `there is no ${chromiumPath}`)) return;
  const { pool } = await shop(t);
  const page = await (await openBrowser(t)).newPage(looks.light);
  page.setDefaultTimeout(60_000);
  const stage = { pool, page };

  for (const row of rows) {
    // The first round counts the fields.
    for (let [field, fields] = [0, 1]; field < fields; field++)
      await t.test(`${row.name}: Enter in field ${field + 1}`, async (t) => {
        const operator = await Operator.open(t, row, stage);
        const inputs = operator.form().getByRole("textbox");
        fields = await inputs.count();
        await operator.confirm(() => operator.load(() => inputs.nth(field).press("Enter")));
      });
    for (const [name, gesture] of Object.entries({
      "a double click": doubleClick,
      "a reload": reload,
      Back: back,
    }))
      await t.test(`${row.name}: ${name}`, async (t) => gesture(await Operator.open(t, row, stage)));
  }

  await t.test("each form in the source has a row", () => {
    const folder = new URL("../../src/console/", import.meta.url);
    // `form.ts` only has the template.
    for (const file of readdirSync(folder).filter((name) => name !== "form.ts")) {
      const forms = readFileSync(new URL(file, folder), "utf8").match(/method="post"|decisionForm\(/gi) ?? [];
      assert.ok(
        forms.length <= (sentBy.get(file)?.size ?? 0),
        `A form in ${file} has no row in form-rows.ts.`,
      );
    }
  });

  await t.test("each form that the links lead to has a row", async (t) => {
    const { consumer } = await Scene.open(t, pool);
    const found = await crawl(await serveConsole(t, { consumer, who: () => ann }));
    // A dry run changes nothing.
    const known = new Set(["/entry try", ...[...sentBy.values()].flatMap((sent) => [...sent])]);
    assert.deepEqual([...found.difference(known)], []);
    const paths = (actions: ReadonlySet<string>) => new Set([...actions].map((one) => one.split(" ")[0]));
    assert.deepEqual(paths(found), paths(known), "the links lead to every page with a form");
  });
});
