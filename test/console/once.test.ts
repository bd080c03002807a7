// A confirmation acts on what its preview has shown, once, whichever replica gets it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { postgres } from "../../src/store/postgres.ts";
import { bundle, testOutbox } from "../outbox/support.ts";
import { effect } from "../relay/support.ts";
import { testPool } from "../support/postgres.ts";
import { desk } from "./desk.ts";

const path = "/cancel-matching?destination=there";
const mail = (id: string | number, subject = "You owe NaN") =>
  effect(`mail-${id}`, { payload: JSON.stringify({ subject }) });
const mainOf = (page: string): string => page.slice(page.indexOf("<main"));

test("a cancellation leaves what was committed or replaced after its preview", async (t) => {
  const place = await testOutbox(t);
  const { outbox } = place;
  await place.commit((tx) => outbox.sendAll(tx, [mail("first"), mail("replaced"), mail("replaced-late")]));
  const open = await place.pool.connect();
  await open.query("begin");
  await outbox.send(open, mail("unseen"));
  await outbox.replace(open, mail("replaced-late", "You owe 7"));
  await place.commit((tx) => outbox.send(tx, mail("last")));
  const confirm = await desk(place).preview(path);
  await open.query("commit").finally(() => open.release());
  await place.commit((tx) => outbox.replace(tx, mail("replaced", "You owe 5")));
  const { text } = await confirm({ confirm: "4", why: "a bug" });
  assert.match(text, /Cancelled 2 of 4 effects[^]*Left from the preview: 2\.[^]*Others that match now: 3\./);
  assert.deepEqual(await place.waiting(), ["mail-replaced", "mail-replaced-late", "mail-unseen"]);
});

test("a form that four replicas get at once is carried out once, and each shows that result", async (t) => {
  const place = await testOutbox(t);
  const { url, schema, store } = place;
  const mails = Array.from({ length: 600 }, (_, n) => mail(n));
  await place.commit((tx) => bundle(place, tx, mails));
  const replica = async (options = "") =>
    desk({ store: postgres(await testPool(t, { url, schema, options, max: 1 }), { schema }) });
  const { fields } = await (await replica("-c default_transaction_read_only=on")).preview(path);
  const replicas = await Promise.all([1, 2, 3, 4].map(() => replica()));
  const form = { ...fields, confirm: "600", why: "a bug" };
  const pages = await Promise.all(replicas.map(({ submit }) => submit(path, form)));
  await place.commit((tx) => place.outbox.send(tx, mail("later")));
  pages.push(await replicas[0]!.submit(path, form));
  assert.match(pages[0]!.text, /Cancelled 600 of 600 effects/);
  assert.equal(new Set(pages.map(({ text }) => mainOf(text))).size, 1);
  assert.equal((await createAdmin({ store }).decisions()).length, 1);
  assert.deepEqual(await place.waiting(), ["mail-later"]);
});
