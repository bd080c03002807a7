import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { defineConsumer, sent } from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { books, quietly, shop } from "../consumer/support.ts";
import { until } from "../support/wait.ts";
import { desk } from "../console/desk.ts";

const ann = { by: "ann", why: "wrong amounts" };

async function running(t: TestContext) {
  const at = await shop(t);
  const routes = { stripe: { handler: books("stripe") }, refunds: { handler: books("refunds") } };
  const destinations = { payouts: () => sent(), mail: () => sent() };
  await at.closing(defineConsumer({ ...at.options, routes, destinations })).start(quietly);
  await until(async () => (await at.admin.status()).length === 3);
  async function inbox(exitCode: number, line: string): Promise<string> {
    const why = /^(pause|resume)/.test(line) ? ["--by", "ann", "--why", "wrong"] : [];
    const { code, stdout, stderr } = await runHere([...line.split(" "), ...why], {
      env: { DATABASE_URL: at.url },
    });
    assert.equal(code, exitCode, `${line}\n${stdout}${stderr}`);
    return stdout + stderr;
  }
  return { ...at, inbox };
}

test("a name that does not exist is refused with those that do", async (t) => {
  const { inbox, admin, pool } = await running(t);
  assert.match(await inbox(2, "pause --route strpe"), /No route "strpe".*"refunds", "stripe"/);
  assert.match(await inbox(2, "pause --destination payout"), /No destination "payout".*"mail", "payouts"/);
  assert.match(await inbox(2, "resume stock --route stripe"), /No consumer "stock"/);
  await inbox(2, "pause shop --destination payouts");
  await inbox(2, "pause --route stripe --destination payouts");
  // An empty variable in a script must not pause the whole consumer.
  await inbox(2, "pause shop --route=");
  for (const part of [
    {},
    { consumer: "shop" },
    { rute: "stripe" },
    { consumer: "shop", destination: "mail" },
  ])
    await assert.rejects(admin.pause(part, ann), { code: "invalid-option" });
  await pool.query(
    "insert into inbox.declared_route (consumer, source, route) values ('stock', 'stripe', 'stripe')",
  );
  assert.match(await inbox(2, "pause --route stripe"), /Several consumers.*"shop".*"stock"/);
  assert.match(await inbox(0, "pause shop --route stripe --dry-run"), /would be paused/);
  assert.equal((await pool.query("select from inbox.decision")).rowCount, 0);
});

test("the commands show each pause, and say what a resume leaves paused", async (t) => {
  const { inbox, admin } = await running(t);
  assert.equal(await inbox(0, "pause --route stripe"), "The route stripe of shop is paused.\n");
  assert.equal(await inbox(0, "pause --destination payouts"), "The destination payouts is paused.\n");
  assert.equal((await admin.consumers()).map(({ state }) => state).join(), "running");
  const status = await inbox(3, "status");
  assert.match(status, /payouts +paused until resumed[^]*stripe +shop +paused until resumed/);
  assert.match(
    status,
    /ann paused the destination payouts .* ago: wrong\nann paused the route stripe of shop/,
  );
  assert.match(
    await inbox(3, "doctor"),
    /inbox resume --destination payouts[^]*inbox resume shop --route stripe/,
  );
  assert.match(
    await inbox(0, "decisions"),
    /pause-destination.*destination payouts[^]*pause-route.*route stripe/,
  );
  await admin.purge({ decidedBeforeMs: 0 }, ann);
  await inbox(0, "pause shop");
  assert.match(
    await inbox(0, "resume shop"),
    /Still paused: the destination "payouts"; the route "stripe" of "shop"/,
  );
  await inbox(0, "pause shop");
  assert.match(await inbox(0, "resume --route stripe"), /is resumed\.\nStill paused: "shop"\./);
  assert.equal(await inbox(0, "resume --destination payouts"), "The destination payouts is resumed.\n");
});

test("the console pauses and resumes a route and a destination", async (t) => {
  const { store, admin } = await running(t);
  const pages = desk({ store });
  const get = async (path: string) => (await pages.get(path)).text;
  const send = async (path: string, kind: string) =>
    (await pages.preview(path))({ do: kind, why: "<wrong>" });
  const paths = ["/pause?consumer=shop&route=stripe", "/pause?destination=payouts"];
  assert.match(await get("/consumer?consumer=shop"), /Pause stripe[^]*Pause payouts/);
  assert.equal(
    (await pages.post("/pause?destination=payout", { form: crypto.randomUUID(), do: "pause", why: "x" }))
      .status,
    400,
  );
  for (const path of paths) assert.match((await send(path, "pause")).text, /<h1>You paused the /);
  assert.match(await get("/"), /The destination payouts is paused[^]*Paused: stripe[^]*Paused by hand/);
  assert.match(await get("/consumer?consumer=shop"), /Resume stripe[^]*Resume payouts/);
  assert.match(await get(paths[0]!), /Resume the route stripe of shop[^]*&\S+;wrong/);
  for (const path of paths) await send(path, "resume");
  assert.deepEqual(await admin.pausedParts(), []);
});

test("the console resumes only the pause that it has shown, and says if a colleague was faster", async (t) => {
  const { store, admin } = await running(t);
  const { preview } = desk({ store });
  const [path, part] = ["/pause?destination=payouts", { destination: "payouts" }];
  const pause = await preview(path);
  await admin.pause(part, { by: "bob", why: "wrong\namounts" });
  assert.match((await pause({ do: "pause", why: "x" })).text, /Someone has already paused/);
  const resume = await preview(path);
  await admin.resume(part, { by: "bob", why: "mended" });
  await admin.pause(part, { by: "eve", why: "fraud" });
  assert.match((await resume({ do: "resume", why: "mended" })).text, /Nothing was resumed[^]*eve paused it/);
  assert.deepEqual(
    (await admin.pausedParts()).map(({ by }) => by),
    ["eve"],
  );
});
