import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { NestFactory } from "@nestjs/core";
import { Module } from "@nestjs/common";
import express from "express";
import fastify from "fastify";
import { Hono } from "hono";
import { toFastifyPlugin, toNodeListener } from "../../src/http.ts";
import { inboxConsole } from "../../src/console.ts";
import { entryId, put, testStore } from "../operate/quarantine/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { compileErrors } from "../support/compile-examples.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";

const [mounting = "", forEachRequest = ""] = examplesOf("docs/operations/console.md");
const program = mounting.replace(
  'import consumer from "./consumer.ts";',
  'declare const consumer: import("transactional-inbox").Consumer<"payments">;',
);

const behindProxy = mounting.replace(
  'import consumer from "./consumer.ts";',
  () =>
    `${examplesOf("docs/doctor.md")[0]!.replace("export default", "const declared =")}
  const consumer = declared.with({ redact: ["/card"], redactHeaders: ["x-signature"] });`,
);

test("the console of docs/operations/console.md refuses a stranger, and lets only its operator decide", async (t) => {
  const requests = `
    await new Promise((resolve) => server.once("listening", resolve));
    const url = "http://127.0.0.1:" + server.address().port + "/ops/inbox";
    console.log((await fetch(url)).status);
    for (const name of ["bob", "ann"]) {
      const headers = { "x-forwarded-user": name + "@example.com", "sec-fetch-site": "same-origin" };
      const posted = await fetch(url, { method: "POST", headers, body: "" });
      console.log((await fetch(url, { headers })).status, posted.status === 403 ? "reads" : "decides");
    }
    const { defineConsumer: define, quarantine } = await import("transactional-inbox");
    const paid = { producer: "shop", id: "1", json: { card: "4111-card" }, headers: { "x-signature": "4111-header" } };
    const { Pool } = (await import("pg")).default;
    const other = define({
      name: "other",
      schema: (await declared.store()).schema,
      pool: (url) => new Pool({ connectionString: url }),
      routes: { paid: { handler: () => quarantine("no") } },
    });
    await other.route("paid").process(paid);
    await other.close();
    const entry = await (await fetch(url + "/entry/1", { headers: { "x-forwarded-user": "bob" } })).text();
    if (!entry.includes("x-signature") || entry.includes("4111-")) console.log("not hidden");
    server.close();
    await declared.close();`;
  const onFreePort = behindProxy.replace(/^app\.listen.*/m, 'const server = app.listen(0, "127.0.0.1");');
  const output = await runExample(t, await exampleDatabase(t), "console", onFreePort + requests, {});
  assert.equal(output, "401\n200 reads\n200 decides\n");
});

test("the programs of docs/operations/console.md compile under strict", () => {
  const known = program.replace(
    "app.use(",
    "declare function userOf(request: express.Request): { name: string };\napp.use(",
  );
  assert.deepEqual(compileErrors([program, known + forEachRequest, behindProxy]), []);
});

test("the console works in each framework that docs/operations/console.md names, and takes decisions there", async (t) => {
  const { store, admin } = await testStore(t);
  const inboxPages = inboxConsole({
    store,
    basePath: "/ops/inbox",
    who: () => ({ name: "ann", may: "decide" }),
  });
  const listen = async (listener: RequestListener): Promise<string> => {
    const server = createServer(listener).listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestEnd(t, () => void server.close());
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  };
  const mounts: Record<string, () => Promise<string | Hono>> = {
    async express() {
      const app = express();
      app.use("/ops/inbox", toNodeListener(inboxPages));
      return listen(app);
    },
    async nest() {
      class Empty {}
      Module({})(Empty);
      const app = await NestFactory.create(Empty, { logger: false });
      app.use("/ops/inbox", toNodeListener(inboxPages));
      await app.listen(0, "127.0.0.1");
      onTestEnd(t, () => app.close());
      return app.getUrl();
    },
    async fastify() {
      const app = fastify();
      app.register(toFastifyPlugin(inboxPages), { prefix: "/ops/inbox" });
      onTestEnd(t, () => app.close());
      return app.listen({ port: 0, host: "127.0.0.1" });
    },
    async hono() {
      const app = new Hono();
      app.all("/ops/inbox/*", (c) => inboxPages(c.req.raw));
      return app;
    },
  };
  for (const [name, mount] of Object.entries(mounts)) {
    const app = await mount();
    const ask = async (path: string, init?: RequestInit): Promise<Response> =>
      typeof app === "string" ? fetch(app + path, { redirect: "manual", ...init }) : app.request(path, init);
    await put(store, name);
    const id = await entryId(store, name);
    assert.match(await (await ask("/ops/inbox")).text(), /1 message failed in accounting/, name);
    const decided = await ask(`/ops/inbox/entry/${id}`, {
      method: "POST",
      headers: { "sec-fetch-site": "same-origin" },
      body: new URLSearchParams({ do: "discard", why: "a test" }),
    });
    assert.deepEqual(
      [decided.status, decided.headers.get("location")],
      [303, `/ops/inbox/entry/${id}`],
      name,
    );
    assert.equal(await admin.countQuarantine(), 0, name);
  }
});

test("the lines that docs/operations/console.md gives for each framework are those of the test above", () => {
  const source = readFileSync(import.meta.filename, "utf8");
  const document = readFileSync(join(import.meta.dirname, "../../docs/operations/console.md"), "utf8");
  const lines = [...document.matchAll(/^\| .* \| `(app\..*)` \|$/gm)].map(([, line = ""]) => line);
  assert.equal(lines.length, 3);
  for (const line of lines) assert.ok(source.includes(line), line);
});
