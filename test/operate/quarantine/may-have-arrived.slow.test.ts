import assert from "node:assert/strict";
import { test } from "node:test";
import { testOutbox } from "../../support/outbox.ts";
import { again, refused } from "../../../src/relay.ts";
import { testDesk } from "../../cli/desk.ts";
import { desk } from "../../console/desk.ts";
import { inTransaction } from "../../outbox/support.ts";
import { effect, startRelay, until } from "../../relay/support.ts";
import { ann } from "./support.ts";
import { ownModule } from "../../cli/own-module.ts";

test("an effect that may have arrived is repaired only after someone says that it has not", async (t) => {
  const database = await testDesk(t);
  const { store, pool, admin, inbox, file } = database;
  const tried = new Set<string>();
  await startRelay(t, database, {
    there: {
      retry: { delayMs: 1, maxDelayMs: 1 },
      deliver({ id }) {
        if (tried.has(id)) return Promise.resolve(refused("no"));
        tried.add(id);
        return Promise.resolve(again("no answer", { ambiguous: id !== "proven" }));
      },
    },
  });
  const outbox = testOutbox({ store, producer: "orders" });
  const entries = new Map<string, string>();
  for (const id of ["proven", "library", "command", "console"]) {
    await inTransaction(pool, (tx) => outbox.send(tx, effect(id, { payload: "900" })));
    const [row] = await until(
      () => admin.listQuarantine({ messageId: id }),
      (rows) => rows.length === 1,
    );
    entries.set(id, row!.id);
  }
  const statusOf = async (name: string): Promise<unknown> => (await admin.entry(entries.get(name)!))?.status;

  await admin.repair(entries.get("proven")!, { payload: "90" }, ann);
  const refusal = { code: "decision-needs", message: /may have arrived.*--not-arrived/ };
  await assert.rejects(admin.previewRepair(entries.get("library")!, { payload: "90" }), refusal);
  await assert.rejects(admin.repair(entries.get("library")!, { payload: "90" }, ann), refusal);
  await admin.repair(entries.get("library")!, { payload: "90", notArrived: true }, ann);

  const words = [
    "quarantine",
    "repair",
    entries.get("command")!,
    "--payload",
    file("90.txt", "90"),
    "--why",
    "a typo",
    ...ownModule(database, { name: "orders" }),
  ];
  const { code, stderr } = await inbox(...words);
  assert.deepEqual([code, await statusOf("command")], [1, "open"]);
  assert.match(stderr, refusal.message);
  assert.equal((await inbox(...words, "--not-arrived")).code, 0);

  const { get, post } = desk(database);
  const page = `/entry/${entries.get("console")}`;
  const form = { do: "retry", why: "a typo", payload: "90" };
  assert.match((await get(page)).text, /name="not-arrived"> It has not arrived/);
  assert.equal((await post(page, { ...form, do: "try" })).status, 200);
  assert.deepEqual([(await post(page, form)).status, await statusOf("console")], [409, "open"]);
  await post(page, { ...form, "not-arrived": "on" });

  for (const name of entries.keys()) assert.equal(await statusOf(name), "repaired", name);
});
