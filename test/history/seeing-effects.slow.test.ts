import assert from "node:assert/strict";
import test from "node:test";
import { createAdmin, sent } from "../../src/index.ts";
import { hideInResponse } from "../../src/message/hide-echo.ts";
import { refused } from "../../src/relay.ts";
import { runHere } from "../cli/in-process.ts";
import { testDesk } from "../cli/desk.ts";
import { ownModule } from "../cli/own-module.ts";
import { desk } from "../console/desk.ts";
import { ann, partner, sendingShop } from "./sending.ts";
import { echoOf } from "../../src/message/hidden.ts";
import { hiding } from "../support/hiding.ts";

const redact = ["/iban"];
const json = { item: "green lamp", iban: "XXSECRET" };
const commandAt = (url: string) => async (line: string) => {
  const { code, stdout, stderr } = await runHere(line.split(" "), { env: { DATABASE_URL: url } });
  return `${code} ${stdout} ${stderr}`.replace(/\s+/g, " ");
};

test("people read how effects ended, also after their ids are deleted", async (t) => {
  const { ask, relay, admin, store, url, pool } = await sendingShop(t);
  const [inbox, { get }] = [commandAt(url), desk({ store }, { redact })];
  const module = ownModule({ file: (await testDesk(t)).file, schema: "inbox" }, { name: "shop" });
  await ask({ type: "receipt", key: "4711", json }, { id: "late", key: "4711", json });
  assert.match(await inbox("history list --destination partner"), /has kept no effects/);
  await admin.cancel({ ...partner, producer: "shop", id: "late" }, ann);
  await relay();
  for (const tables of ["inbox.effect_bundle", "inbox.effect, inbox.attempt"]) {
    await pool.query(`truncate ${tables}`);
    assert.match(await inbox("history list --destination partner --text lamp"), /sent.*cancelled by ann/);
    assert.match(await inbox("explain late"), /^0 .*cancelled: .*cancelled by ann(?!.*green lamp)/);
    assert.match(await inbox(`explain late ${module.join(" ")}`), /^0 .*cancelled by ann.*green lamp/);
    assert.match(await inbox("explain --key 4711"), /receipt.*sent effects only if/);
    for (const path of ["/history?destination=partner", "/search?q=lamp"])
      assert.match((await get(path)).text, /receipt for 4711/);
    assert.match((await get("/key?key=4711")).text, /Delivered/);
    const { text } = await get("/message?destination=partner&producer=shop&id=late");
    assert.match(text, /Cancelled by ann[^]*green lamp/);
    assert.doesNotMatch(text, /SECRET/);
    assert.match((await get("/search?q=SECRET")).text, /Nothing found/);
  }
  for (const wrong of ["--outcome applied", "--route orders"])
    assert.match(await inbox(`history list --destination partner ${wrong}`), /^2 /);
});

test("the command and the console resend what they have counted, once", async (t) => {
  const { ask, relay, store, url, pool, arrived, receiver } = await sendingShop(t);
  const inbox = commandAt(url);
  await ask({ id: "a" }, { id: "b" });
  await relay();
  const resend = "history resend --destination partner";
  await inbox("migrate --schema other");
  assert.match(await inbox(`${resend} --schema other`), /^2 .*No destination "partner" is known/);
  assert.match(await inbox(`${resend} --dry-run`), /^0 .*charging a card.*--at-most 2/);
  assert.match(await inbox(`${resend} --at-most 1 --why lost`), /^2 .*Nothing was queued/);
  assert.match(
    await inbox(`${resend} --at-most 2 --why lost --json --schema other,inbox`),
    /^0 .*"queued":2/,
  );
  assert.match(await inbox(resend), /^0 .*left out: 2/);
  assert.match(await inbox("explain a"), /sent, and a resend waits/);
  assert.match(await inbox("cancel a --destination partner --why no"), /Its resend is stopped/);
  receiver.answer = () => refused(new Error("no"));
  await relay();
  assert.match(await inbox("explain b"), /^3 .*sent, and a resend is in quarantine/);

  receiver.answer = () => sent();
  const { get, post, preview } = desk({ store });
  const page = "/resend?destination=partner";
  const [confirm, colleagues] = [await preview(page), await preview(page)];
  const { path } = confirm;
  const form = { ...confirm.fields, confirm: "1", why: "lost" };
  const reader = desk({ store }, { who: () => ({ name: "bob", may: "read" }) });
  assert.doesNotMatch((await reader.get("/history?destination=partner")).text, /Resend/);
  assert.equal((await reader.post(path, form)).status, 403);
  assert.equal((await post(`${path}&text=lamp`, form)).status, 400);
  assert.match((await confirm(form)).text, /Queued 1 of 1/);
  await relay();
  assert.match((await confirm(form)).text, /Queued 1 of 1/);
  const again = /href="\/ops\/inbox([^"]*)">Preview again/.exec((await confirm(form)).text)![1]!;
  assert.match((await get(again.replaceAll("&#38;", "&"))).text, /There is nothing to resend/);
  assert.match((await reader.get(page)).text, /Resend 1 effect[^]*You can read here/);
  assert.match((await colleagues({ confirm: "1", why: "lost" })).text, /Queued 0 of 1/);
  await relay();
  assert.deepEqual(
    arrived.slice(2).map(({ id }) => id),
    ["b", "a"],
  );
  await pool.query(`update inbox.decision set subject = subject || '{"matched":9}' where kind = 'resend'`);
  assert.match((await get("/decisions")).text, /2 of 9/);
});

test("a redacted field that a destination echoes is neither shown nor searched", async (t) => {
  const { ask, relay, store, receiver, admin: whole } = await sendingShop(t);
  receiver.answer = ({ id }) =>
    id === "a"
      ? sent({ data: json, more: "x".repeat(5_000) })
      : refused(new Error(`HTTP 422: ${JSON.stringify(json)}`));
  await ask({ id: "a", json }, { id: "b", json });
  await relay();
  const admin = createAdmin({ store: hiding(store, { redact }) });
  for (const id of ["a", "b"])
    assert.match(JSON.stringify((await admin.explain({ id }))[0]?.attempts), /green lamp.*\*\*\*/);
  const pages = ["a", "b"].map((id) => `/message?destination=partner&producer=shop&id=${id}`);
  for (const path of [
    ...pages,
    "/",
    "/problems",
    "/entries",
    `/entry/${(await admin.listQuarantine())[0]?.id}`,
  ]) {
    const { status, text } = await desk({ store }, { redact }).get(path);
    assert.deepEqual([status, text.includes("SECRET")], [200, false], path);
  }
  assert.equal(await admin.countQuarantine({ text: "lamp" }), 1);
  assert.equal(await admin.countQuarantine({ text: "secret" }), 0);
  assert.equal(await whole.countQuarantine({ text: '"xxsecret"' }), 1);
});

test("a response hides a field wherever it is cut", () => {
  const texts = [
    JSON.stringify([{ data: { IBAN: 'Z"Z', iban: { a: ["}", "Z"] } } }], undefined, 1),
    JSON.stringify({ body: JSON.stringify({ iban: "Z,Z" }) }),
    '{"stra\\u00dfe":["Z"]}',
    "iban=Z",
  ];
  for (const pointers of [["/payee/iban", "/straße/*"], ["/*"]])
    for (const text of texts)
      for (let end = 0; end <= text.length; end++)
        assert.doesNotMatch(hideInResponse(text.slice(0, end), echoOf({ redact: pointers })), /Z/);
  assert.equal(hideInResponse('{"iban":12,"id":1}', echoOf({ redact })), '{"iban":"***","id":1}');
});
