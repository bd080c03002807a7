import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { inboxConsole } from "../../src/console.ts";
import { defineConsumer, formats, quarantine, sql, type Consumer } from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { shop } from "./support.ts";

// The module must use the same copy of the package as the commands, which are bundled with this test.
Object.assign(globalThis, { repairLibrary: { defineConsumer, formats, quarantine, sql } });

const moduleWith = (options: string): string => `
import pg from "${import.meta.resolve("pg")}";
import { z } from "${import.meta.resolve("zod")}";
const { defineConsumer, formats, quarantine, sql } = globalThis.repairLibrary;
const parts = { keyPath: "/account", typePath: "/type" };
const ofBank = { ...parts, producer: "bank", idPath: "/id" };
const byOrg = formats.json({ ...ofBank, tenantFrom: { path: "/org" } });
const route = (format, tenant) => ({
  format,
  tenant,
  sharesEvents: false,
  webhook: { keepFailed: true, verify: false },
  validate: z.object({ cents: z.int() }),
  handler: ({ tenant, id, key, type, time, data }) =>
    data.cents === 0
      ? quarantine("no amount")
      : sql\`insert into public.booking (entry) values (\${[tenant, id, key, type, data.cents, ...(time ? [time.toISOString()] : [])].join(" ")})\`,
});
export default defineConsumer({
  name: "shop",
  pool: (url) => new pg.Pool({ connectionString: url }),
  logger: { debug() {}, info() {}, warn() {}, error() {} },
  ${options}
  routes: {
    orgs: route(byOrg),
    callers: { ...route(byOrg), webhook: { keepFailed: true, principal: () => ({ tenant: 8 }) } },
    optional: {
      ...route(formats.custom(({ body }) => {
        const event = JSON.parse(Buffer.from(body).toString());
        return { producer: "bank", id: event.id, tenant: event.org };
      })),
      webhook: { keepFailed: true, principal: () => ({ tenant: "8" }) },
    },
    fixed: route(formats.json(ofBank), "7"),
    plain: route(formats.json(ofBank)),
    packed: route(formats.decoded((body) => Buffer.from(body.toString(), "hex"), byOrg)),
    timed: route(formats.json({ ...ofBank, timePath: "/at" })),
    list: route(formats.custom(({ body }) => JSON.parse(Buffer.from(body).toString()).map((event) =>
      ({ producer: "bank", id: event.id, tenant: event.org, key: event.account, payload: JSON.stringify(event) })))),
    later: route(formats.custom(async ({ body }) => {
      const event = JSON.parse(Buffer.from(body).toString());
      return { producer: "bank", id: event.id, tenant: event.org };
    })),
    wrapped: route(formats.custom(({ body }) => {
      const { id, data } = JSON.parse(Buffer.from(body).toString());
      return { producer: "bank", id, payload: JSON.stringify(data ?? {}) };
    })),
    events: route(formats.cloudevents({ keyPath: "/account" })),
  },
});`;

const payment = { id: "p", org: "7", account: "ann", type: "payment", cents: 5 };

async function project(t: TestContext, options = "", tenants: readonly string[] = []) {
  const { url, bookings, closing, admin } = await shop(t, tenants);
  const directory = mkdtempSync(join(tmpdir(), "inbox-repair-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  const module = join(directory, "consumer.mjs");
  writeFileSync(module, moduleWith(options));
  const consumer = closing(((await import(module)) as { default: Consumer }).default.with({ url }));
  async function inbox(exitCode: number, args: readonly string[], payload?: object): Promise<string> {
    const file = join(directory, "payload.json");
    if (payload !== undefined) writeFileSync(file, JSON.stringify(payload, undefined, 2));
    const all = ["quarantine", ...args, "--module", module, ...(payload ? ["--payload", file] : [])];
    const { code, stdout, stderr } = await runHere(all, { env: { DATABASE_URL: url } });
    assert.equal(code, exitCode, `${all.join(" ")}\n${stdout}${stderr}`);
    return stdout + stderr;
  }
  return {
    consumer,
    directory,
    module,
    url,
    inbox,
    repair: (exitCode: number, payload: object | undefined, ...flags: string[]) =>
      inbox(exitCode, ["repair", "1", "--why", "a test", ...flags], payload),
    async deliver(route: string, given: object | string, headers = {}) {
      const text = typeof given === "string" ? given : JSON.stringify(given);
      const body = route === "packed" ? Buffer.from(text).toString("hex") : text;
      await consumer.route(route).fetch(new Request("http://localhost/", { method: "POST", body, headers }));
    },
    async applied() {
      await consumer.runDue({ timeLimitMs: 60_000 });
      return bookings();
    },
    open: () => admin.countQuarantine({ status: "open" }),
  };
}

const broken = {
  "no tenant": { ...payment, org: undefined },
  "no id": { ...payment, id: undefined },
  "broken JSON": '{"id":"p",}',
  "another tenant, key and type": { id: "p", org: "8", account: "bob", type: "refund", cents: "5" },
  "another id": { ...payment, id: "q", cents: "5" },
};

for (const route of ["orgs", "packed"])
  for (const [name, delivery] of Object.entries(broken))
    test(`a repaired message with ${name} is the same as the producer's correction (${route})`, async (t) => {
      const { deliver, repair, inbox, applied, open } = await project(t);
      await deliver(route, delivery);
      assert.match(await inbox(0, ["try", "1", "--values"], payment), /7 p ann payment 5/);
      assert.match(await repair(0, payment), /the tenant "7", the key "ann", the type "payment"/);
      assert.deepEqual(await applied(), ["7 p ann payment 5"]);
      await deliver(route, payment);
      assert.deepEqual(await applied(), ["7 p ann payment 5"]);
      assert.equal(await open(), 0);
    });

test("a file that cannot be read is named as such, before the route misses an id or a key in it", async (t) => {
  const text = JSON.stringify(payment);
  for (const delivery of [{ ...payment, cents: 0 }, broken["no id"], broken["broken JSON"]]) {
    const { deliver, inbox, directory, open } = await project(t);
    await deliver("orgs", delivery);
    for (const [content, error] of [
      [text.replace("}", ",}"), /syntax error in line 1/],
      [text.slice(0, -5), /cut short/],
      ["", /it is empty/],
      [Buffer.from(`\ufeff${text}`, "utf16le"), /UTF-16/],
      [Buffer.from(text, "utf16le"), /UTF-16/],
      [Buffer.from(text.replace("ann", "änn"), "latin1"), /not UTF-8/],
      [`The payment:\n${text}`, /cannot read the new payload: .*JSON/],
    ] as const) {
      const file = join(directory, "fixed.json");
      writeFileSync(file, content);
      assert.match(await inbox(1, ["repair", "1", "--why", "a test", "--payload", file]), error);
      assert.match(await inbox(1, ["try", "1", "--payload", file]), error);
    }
    assert.equal(await open(), 1);
  }
});

test("a repair is refused if its flags contradict the route", async (t) => {
  for (const [route, flags, error] of [
    ["fixed", ["--tenant", "8"], /the tenant "7", and not "8"/],
    ["orgs", ["--tenant", "8"], /the tenant "7", and not "8"/],
    ["plain", ["--tenant", "8"], /the tenant "", and not "8"/],
    ["orgs", ["--id", "q"], /the id "p", and not "q"/],
    ["orgs", ["--producer", "shop"], /the producer "bank", and not "shop"/],
  ] as const) {
    const { deliver, repair, open } = await project(t);
    await deliver(route, "{");
    assert.match(await repair(1, payment, ...flags), error);
    assert.equal(await open(), 1);
  }
});

test("a message without its tenant is repaired only with one, also in a group", async (t) => {
  const { deliver, repair, inbox, applied } = await project(t);
  await deliver("orgs", broken["no tenant"]);
  assert.match(await inbox(0, ["show", "1"]), /quarantine repair 1 .*--module /);
  assert.match(await repair(1, undefined, "--id", "p"), /finds no tenant/);
  assert.match(await repair(1, undefined, "--id", "q", "--tenant", "7"), /the id "p", and not "q"/);
  const { group } = JSON.parse(await inbox(0, ["show", "1", "--json"])) as { group: string };
  const all = ["repair", "--group", group, "--id-from", "field:/id", "--dry-run"];
  assert.match(await inbox(3, all), /finds no tenant/);
  await repair(0, undefined, "--tenant", "7");
  assert.deepEqual(await applied(), ["7 p ann payment 5"]);
});

test("a second event with one id still gets an id of its own", async (t) => {
  const { deliver, repair, applied } = await project(t);
  await deliver("orgs", payment);
  await deliver("orgs", { ...payment, cents: 6 });
  await repair(0, undefined, "--id", "p-b");
  assert.deepEqual(await applied(), ["7 p ann payment 5", "7 p-b ann payment 6"]);
});

const event = {
  specversion: "1.0",
  source: "bank",
  id: "e",
  type: "paid",
  data: { account: "ann", cents: 5 },
};
const structured = { "content-type": "application/cloudevents+json" };

test("a repair keeps what came in an envelope, and reads the key from the payload", async (t) => {
  const { deliver, repair, applied } = await project(t);
  await deliver("events", { ...event, data: { account: "bob", cents: "5" } }, structured);
  await repair(0, event.data);
  assert.deepEqual(await applied(), [" e ann paid 5"]);
});

test("a repair is never converted, so an envelope is refused", async (t) => {
  const { deliver, repair, applied, open } = await project(t);
  await deliver("events", "{", structured);
  assert.match(await repair(1, event), /would unwrap or convert/);
  await repair(0, event.data, "--id", "e", "--producer", "bank", "--type", "paid", "--tenant", "");
  assert.deepEqual(await applied(), [" e ann paid 5"]);
  await deliver("events", event, structured);
  assert.deepEqual(await applied(), [" e ann paid 5"]);
  assert.equal(await open(), 0);
});

test("a repair does not move a message into the schema of another tenant", async (t) => {
  const options = 'schema: ({ tenant }) => "tenant_" + tenant,';
  const { deliver, repair, applied } = await project(t, options, ["7", "8"]);
  await deliver("orgs", { ...payment, cents: "5" });
  const schema = ["--schema", "tenant_7"];
  assert.match(await repair(1, { ...payment, org: "8" }, ...schema), /does not belong in the schema/);
  await repair(0, payment, ...schema);
  assert.deepEqual(await applied(), ["7 p ann payment 5"]);
});

test("the console reads a repair with the route too", async (t) => {
  const { consumer, deliver, applied } = await project(t);
  await deliver("orgs", broken["another tenant, key and type"]);
  const pages = inboxConsole({ consumer, who: () => ({ name: "ann", may: "decide" }) });
  const response = await pages(
    new Request("http://localhost/entry/1", {
      method: "POST",
      headers: { origin: "http://localhost", "sec-fetch-site": "same-origin" },
      body: new URLSearchParams({ do: "retry", payload: JSON.stringify(payment), why: "a test" }),
    }),
  );
  assert.equal(response.status, 303);
  assert.deepEqual(await applied(), ["7 p ann payment 5"]);
});

test("a repair corrects the time of a message", async (t) => {
  const at = new Date().toISOString();
  for (const wrong of ["yesterday", new Date(Date.now() - 60_000).toISOString()]) {
    const { deliver, repair, applied } = await project(t);
    await deliver("timed", { ...payment, at: wrong, cents: "5" });
    await repair(0, { ...payment, at });
    assert.deepEqual(await applied(), [` p ann payment 5 ${at}`]);
  }
});

test("if the format cannot read one event of a list, a changed tenant or key must be named", async (t) => {
  const { deliver, repair, applied, open } = await project(t);
  await deliver("list", [{ ...payment, org: "8", account: "bob", cents: "5" }]);
  await repair(0, { ...payment, org: "8", account: "bob" }, "--dry-run");
  assert.match(await repair(1, payment), /with --tenant/);
  assert.match(await repair(1, payment, "--tenant", "7"), /with --key/);
  await repair(0, payment, "--tenant", "7", "--key", "ann");
  assert.deepEqual(await applied(), ["7 p ann  5"]);
  await deliver("list", [payment]);
  assert.deepEqual([await applied(), await open()], [["7 p ann  5"], 0]);
});

test("a second repair takes a mistyped tenant back", async (t) => {
  const { deliver, repair, inbox, applied, open } = await project(t);
  await deliver("orgs", { ...payment, cents: 0 });
  await repair(0, { ...payment, org: "typo", cents: 0 });
  assert.deepEqual(await applied(), []);
  await inbox(0, ["repair", "2", "--why", "a typo"], payment);
  assert.deepEqual(await applied(), ["7 p ann payment 5"]);
  await deliver("orgs", payment);
  assert.deepEqual([await applied(), await open()], [["7 p ann payment 5"], 0]);
});

test("a repair in a rebuild is read with the original's route", async (t) => {
  const { deliver, repair, inbox, applied, directory, module, url } = await project(t);
  const wrong = broken["another tenant, key and type"];
  await deliver("orgs", wrong);
  await repair(0, payment);
  await applied();
  const [source, view] = [join(directory, "all.ndjson"), join(directory, "view.mjs")];
  writeFileSync(source, `${JSON.stringify(wrong)}\n${JSON.stringify(payment)}\n`);
  writeFileSync(
    view,
    "export default ({ tenant, key }) => repairLibrary.sql`insert into public.booking (entry) values (${`view ${tenant} ${key}`})`;",
  );
  const rebuild = ["replay", "run", view, "--module", module, "--route", "orgs", "--rebuild-as", "view"];
  await runHere([...rebuild, "--source", source, "--at-most", "9", "--why", "a test"], {
    env: { DATABASE_URL: url },
  });
  assert.match(await inbox(0, ["show", "2", "--payload"]), /"cents"/);
  // The producer's correction is in the source, so the repair would book the payment again.
  assert.match(await inbox(1, ["repair", "2", "--why", "the same"], payment), /new id was applied/);
  assert.deepEqual(await applied(), ["7 p ann payment 5", "view 7 ann"]);
});

test("an unreadable delivery of an async format is repaired only with its tenant", async (t) => {
  const { deliver, repair, applied } = await project(t);
  await deliver("later", "{");
  const name = ["--id", "p", "--producer", "bank"];
  assert.match(await repair(1, payment, ...name), /cannot read the repair/);
  await repair(0, payment, ...name, "--tenant", "7");
  await applied();
  await deliver("later", payment);
  assert.deepEqual(await applied(), ["7 p   5"]);
});

test("a field of the payload does not replace the id of its envelope", async (t) => {
  const { deliver, repair, applied } = await project(t);
  await deliver("wrapped", { id: "event", data: { id: "order-1", cents: "5" } });
  assert.match(await repair(1, { id: "order-7", cents: 5 }), /with --id/);
  await repair(0, { id: "order-7", cents: 5 }, "--id", "event");
  assert.deepEqual(await applied(), [" event   5"]);
});

test("a payload that names another tenant than an earlier repair did must be confirmed", async (t) => {
  const { deliver, repair, inbox, applied } = await project(t);
  await deliver("orgs", { ...payment, org: undefined, cents: 0 });
  await repair(0, undefined, "--tenant", "8");
  await applied();
  const again = ["repair", "2", "--why", "a test"];
  assert.match(await inbox(1, again, payment), /with --tenant/);
  await inbox(0, [...again, "--tenant", "7"], payment);
  await applied();
  await deliver("orgs", payment);
  assert.deepEqual(await applied(), ["7 p ann payment 5"]);
});

test("a repair gives a caller's request to another tenant only if the operator names that tenant", async (t) => {
  const { deliver, repair, applied } = await project(t);
  await deliver("callers", "{");
  assert.match(await repair(1, payment), /came from the tenant "8", but its payload names "7"/);
  assert.deepEqual(await applied(), []);
  await repair(0, payment, "--tenant", "7");
  assert.deepEqual(await applied(), ["7 p ann payment 5"]);
});

test("a repair that names the tenant of its caller needs no flag", async (t) => {
  const { deliver, repair, applied } = await project(t);
  await deliver("callers", "{");
  await repair(0, { ...payment, org: "8" });
  assert.deepEqual(await applied(), ["8 p ann payment 5"]);
});

test("a repair keeps a tenant that a custom format has found as a number", async (t) => {
  const { deliver, repair, applied } = await project(t);
  const event = { org: 7, account: "ann", cents: 5 };
  await deliver("list", [event]);
  await repair(0, undefined, "--id", "p");
  assert.deepEqual(await applied(), ["7 p ann  5"]);
});

test("a repair of a caller's request needs a tenant if the entry has none", async (t) => {
  const { deliver, repair, applied } = await project(t);
  await deliver("optional", { id: "p", org: null, cents: 5 });
  const corrected = { id: "p", cents: 5 };
  assert.match(await repair(1, corrected), /does not say which tenant has sent it/);
  await repair(0, corrected, "--tenant", "8");
  await deliver("optional", corrected);
  assert.deepEqual(await applied(), ["8 p   5"]);
});
