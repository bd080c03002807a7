import express from "express";
import assert from "node:assert/strict";
import { createServer } from "node:http";
import test from "node:test";
import { toNodeListener } from "../../src/webhooks/hosts/node-listener.ts";
import { httpCase, listen, send, stripeSignature } from "./support.ts";

const keeping = (change: (bytes: Buffer) => unknown): express.Handler =>
  express.json({ verify: (request, _, bytes) => void Object.assign(request, { rawBody: change(bytes) }) });

const setups: Readonly<Record<string, express.Handler>> = {
  "bytes-in-rawBody": keeping((bytes) => bytes),
  "text-in-rawBody": keeping(String),
  "bytes-in-body": express.raw({ type: "*/*" }),
  "text-in-body": express.text({ type: "*/*" }),
  "no-rawHeaders": (request, _, next) => {
    Object.assign(request, { headers: request.headers, rawHeaders: [] });
    next();
  },
};

test("bytes and headers are taken from where a framework left them, and never rebuilt", async (t) => {
  const verify = { scheme: "stripe", secret: "s" } as const;
  const { receiver, effects } = await httpCase(t, { identity: "stripe", verify, maxBodyBytes: 100 });
  const app = express();
  for (const [name, before] of Object.entries({ ...setups, parsed: express.json() }))
    app.post(`/${name}`, before, toNodeListener(receiver));
  const port = await listen(t, createServer(app));
  const post = async (name: string, body = `{ "id": "${name}",  "name": "é" }`): Promise<number> => {
    const signature = stripeSignature("s", Math.floor(Date.now() / 1_000), body);
    const headers = { "content-type": "application/json", "stripe-signature": signature };
    return (await send(port, { path: `/${name}`, headers, body })).status;
  };
  for (const name of Object.keys(setups)) assert.equal(await post(name), 204, name);
  assert.equal(await post("parsed"), 503);
  assert.equal(await post("bytes-in-body", "x".repeat(101)), 413);
  assert.deepEqual(Object.keys(await effects()).sort(), Object.keys(setups).sort());
});
