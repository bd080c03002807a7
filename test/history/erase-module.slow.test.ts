import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { defineConsumer } from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { message, shop } from "../consumer/support.ts";
import { email, leftIn, manySchemas } from "./erase-support.ts";

test("with a module, a missing id does not stand for its route's tenant, and a search reaches all schemas", async (t) => {
  const { pool, url, options, closing } = await shop(t, ["a", "b"]);
  const consumer = closing(
    defineConsumer({ ...options, ...manySchemas, routes: { orders: { history: "7d", handler() {} } } }),
  );
  for (const tenant of ["a", "b"])
    await consumer.route("orders").process({ ...message("applied"), payload: email, tenant });
  const module = join(import.meta.dirname, "erase-module.ts");
  const erase = (...args: string[]) =>
    runHere(["erase", ...args, "--module", module, "--why", "asked", "--at-most", "2"], {
      env: { DATABASE_URL: url },
    });
  assert.match((await erase()).stderr, /Say what to erase/);
  assert.match((await erase("--text", email)).stderr, /^2 messages match/);
  assert.deepEqual(await leftIn(pool, email), []);
});
