import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import axe, { type AxeResults } from "axe-core";
import { createAdmin } from "../../src/operate/admin.ts";
import { postgres } from "../../src/store/postgres.ts";
import { bundle, testOutbox } from "../outbox/support.ts";
import { effect } from "../relay/support.ts";
import { testPool } from "../support/postgres.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { chromiumPath, looks, openBrowser, serveConsole } from "./browser.ts";
import { ann, desk } from "./desk.ts";
import { hiding } from "../support/hiding.ts";

const filter = "?destination=there&text=owe+NaN";
const path = `/cancel-matching${filter}`;
const mail = (n: number) =>
  effect(`${"3f9c".repeat(8)}-${n}`, {
    type: "invoice.due",
    key: `order-${n}`,
    payload: JSON.stringify({
      subject: n % 5 ? "You owe NaN euros" : "Thank you",
      html: "<img src=x>",
      card: "4111-1111",
    }),
  });

test("the form cancels no more than it has shown, and a reader can only look", async (t) => {
  const place = await testOutbox(t);
  const { url, schema, store } = place;
  await place.commit((tx) => bundle(place, tx, [0, 1, 2, 3].map(mail)));
  const readOnly = await testPool(t, { url, schema, options: "-c default_transaction_read_only=on" });
  const reader = desk(
    { store: postgres(readOnly, { schema }) },
    { who: () => ({ name: "bob", may: "read" }) },
  );
  for (const page of ["/waiting", `/waiting${filter}`, path]) {
    const { text } = await reader.get(page);
    assert.match(text, /You owe NaN/);
    assert.doesNotMatch(text, /Cancel all|method="post"/);
  }
  assert.match((await reader.get(path)).text, /Destination<\/dt><dd>there<[^]*Contains<\/dt><dd>owe NaN</);
  const confirm = await desk(place).preview(path);
  const form = { confirm: "3", why: "a bug" };
  assert.equal((await reader.post(path, { ...confirm.fields, ...form })).status, 403);
  for (const fault of [{ why: " " }, { confirm: "4" }, { shown: "" }, { shown: "3.damaged" }])
    assert.equal((await confirm({ ...form, ...fault })).status, 400);
  await place.commit((tx) => place.outbox.send(tx, mail(4)));
  await createAdmin({ store }).cancel(
    { destination: "there", producer: "orders", id: mail(1).id },
    { by: "bob", why: "wrong" },
  );
  assert.match(
    (await confirm(form)).text,
    /Cancelled 2 of 3 effects[^]*Left from the preview: 1[^]*match now: 1/,
  );
  assert.deepEqual(await place.waiting(), [mail(0).id, mail(4).id]);
});

test(
  "with a million rows, the waiting page stays small, and says where its search has stopped",
  { timeout: 600_000 },
  async (t) => {
    const place = await testOutbox(t);
    await place.pool.query(`
    insert into waiting (position, digest, queue, slot, tenant, producer, message_id, headers, payload)
    select n, md5(n::text)::uuid, '>there', n % 64, '', 'orders', n, '{}', 'Thank you' from generate_series(1, 1000000) n;
    analyze waiting`);
    const { get } = desk(place);
    for (const query of ["", "&text=thank", "&since=2020-01-01&after=999000"]) {
      const { text } = await get(`/waiting?destination=there${query}`);
      assert.equal(text.match(/Thank you/g)?.length, 30);
    }
    assert.match((await get(`/waiting${filter}`)).text, /The time ran out[^]*after=\d+">Search further/);
  },
);

for (const look of ["light", "phone"] as const)
  test(
    `in a browser, 2,000 wrong mails among 2,500 are found and cancelled: ${look}`,
    { timeout: 300_000 },
    async (t) => {
      if (!requireOrSkip(t, existsSync(chromiumPath), `there is no ${chromiumPath}`)) return;
      const place = await testOutbox(t);
      for (let at = 0; at < 2_500; at += 500)
        await place.commit((tx) =>
          bundle(
            place,
            tx,
            Array.from({ length: 500 }, (_, n) => mail(at + n)),
          ),
        );
      const url = await serveConsole(t, {
        store: hiding(place.store, { redact: ["/card"] }),
        who: () => ann,
      });
      const page = await (await openBrowser(t)).newPage(looks[look]);
      page.setDefaultTimeout(120_000);
      async function assertUsable(text: string): Promise<void> {
        await page.locator("main").getByText(text).first().waitFor();
        await page.evaluate(axe.source);
        assert.deepEqual(
          (await page.evaluate<AxeResults>("axe.run()")).violations.map(({ id }) => id),
          [],
        );
        assert.equal(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), true);
        assert.doesNotMatch(await page.content(), /<img|4111-1111/);
      }
      await page.goto(`${url}/waiting`);
      await assertUsable("<img src=x>");
      await page.getByLabel("Contains").fill("owe NaN");
      await page.getByRole("button", { name: "Filter" }).click();
      await assertUsable("Found for there");
      await page.getByRole("link", { name: "Cancel all that match" }).click();
      await page.getByLabel("Reason").fill("a bug");
      await page.getByLabel("To confirm").fill("2000");
      await assertUsable("The first 10 of 2,000");
      await page.getByRole("button", { name: "Cancel 2,000 effects" }).click();
      await assertUsable("Cancelled 2,000 of 2,000 effects");
      assert.deepEqual(
        await place.waiting(),
        Array.from({ length: 500 }, (_, n) => mail(5 * n).id),
      );
    },
  );
