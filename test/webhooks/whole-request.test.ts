import assert from "node:assert/strict";
import { test } from "node:test";
import { formats, type RouteDefinition } from "../../src/index.ts";
import { releases } from "../history/using.ts";

const headers = { "x-api-key": "s3cret", "x-branch": "north", "idempotency-key": '"k"' };

const routes = {
  "keepFailed: false": {
    format: formats.json({ producer: "bank", idPath: "/id" }),
    webhook: { verify: () => true, keepFailed: false, keepHeaders: ["x-branch"] },
  },
  "an Idempotency-Key": {
    format: "idempotency-key",
    webhook: { principal: () => ({ producer: "bank" }), keepHeaders: ["x-branch"] },
  },
} as const;

for (const [name, route] of Object.entries(routes))
  test(`with ${name}, a handler can read any header, but a copy has only the named ones`, async (t) => {
    const { open } = await releases(t);
    const seen: unknown[] = [];
    const handler: RouteDefinition["handler"] = (message, { request }) => {
      const copy = { ...message.headers };
      seen.push(message.headers["x-api-key"], request!.headers.get("x-api-key"));
      seen.push(copy["x-api-key"], copy["x-branch"]);
    };
    const request = new Request("http://localhost/", { method: "POST", body: '{"id":"1"}', headers });
    await open({ bank: { ...route, handler } })
      .route("bank")
      .fetch(request);
    assert.deepEqual(seen, ["s3cret", "s3cret", undefined, "north"]);
  });
