import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { inTransaction } from "../outbox/support.ts";
import { shop } from "../consumer/support.ts";
import { effect, openDestination, settleEffects, takeEffects, verdict } from "../relay/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testOutbox } from "../support/outbox.ts";
import { moduleHead } from "./consumer-module.ts";
import { runHere } from "./in-process.ts";

test("with a module, a command about its destination selects the effects that its relay sends", async (t) => {
  const { url, pool, store } = await shop(t);
  const directory = mkdtempSync(join(tmpdir(), "inbox-"));
  onTestEnd(t, async () => rmSync(directory, { recursive: true }));
  const module = join(directory, "shop.mjs");
  const definition = `{ name: "shop", formerConsumer: "store", pool, destinations: { there: () => sent() } }`;
  writeFileSync(module, `${moduleHead}export default defineConsumer(${definition});`);
  const own = ["shop", "shop#fix", "store"];
  const request = async (id: string, destination = "there") => {
    for (const producer of [...own, "payroll"])
      await inTransaction(pool, (tx) =>
        testOutbox({ store, producer }).send(tx, effect(id, { destination })),
      );
  };
  await openDestination(store);
  await request("refused");
  const taken = await takeEffects(store);
  const refusal = {
    action: "quarantine",
    outcome: "rejected",
    code: "destination-refused",
    error: "no",
  } as const;
  await settleEffects(
    store,
    taken.map((one) => verdict(one, refusal)),
    taken.map(({ lease }) => lease),
  );
  await request("waiting");
  await request("waiting", "bank");

  const run = (line: string) =>
    runHere([...line.split(" "), "--module", module], { env: { DATABASE_URL: url } });
  async function producersOf(line: string) {
    const { stdout } = await run(`${line} --json`);
    return stdout
      .trim()
      .split("\n")
      .map((row) => (JSON.parse(row) as { producer: string }).producer)
      .sort();
  }
  assert.deepEqual(await producersOf("waiting --destination there"), own);
  assert.deepEqual(await producersOf("quarantine list --destination there"), own);
  assert.deepEqual(await producersOf("waiting --destination there --producer payroll"), ["payroll"]);
  assert.deepEqual(await producersOf("waiting --destination bank"), ["payroll", ...own]);

  assert.equal((await run("quarantine discard --destination there --expected 3 --why wrong")).code, 0);
  assert.equal((await run("cancel --destination there --at-most 3 --why wrong")).code, 0);
  const left =
    "select producer, state from inbox.waiting where queue = '>there' and state <> 'discarded' order by 2";
  assert.deepEqual((await pool.query(left)).rows, [
    { producer: "payroll", state: "quarantined" },
    { producer: "payroll", state: "ready" },
  ]);
});
