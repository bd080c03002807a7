import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import test, { type TestContext } from "node:test";
import { createAdmin, formats, quarantine } from "../../../src/index.ts";
import { listReplays } from "../../../src/replay.ts";
import { testReplay, why, fileOf } from "./support.ts";

interface Line {
  readonly id: string;
  readonly tenant?: string;
}

const policy = { kind: "rebuild", of: "accounting", consumer: "view" } as const;
const refusal = { code: "replay-refused", message: /have no tenant.*--allow-missing-tenant/ };

/** `accounting` has taken these lines. Someone has discarded the one with the id `fraud`. */
async function original(t: TestContext, taken: readonly Line[]) {
  const at = await testReplay(t);
  for (const line of taken)
    await at.inbox.process({ ...line, producer: "shop", payload: JSON.stringify(line) }, ({ id }) =>
      id === "fraud" ? quarantine("fraud") : undefined,
    );
  const admin = createAdmin({ store: at.store });
  for (const { id } of await admin.listQuarantine()) await admin.decide("discard", id, why);
  function file(name: string, lines: readonly Line[], tenantFrom?: { path: string }) {
    writeFileSync(at.path(name), lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
    return {
      source: fileOf(at.path(name)),
      format: formats.json({ idPath: "/id", producer: "shop", tenantFrom }),
    };
  }
  return { ...at, file, done: () => at.column<string>("select message_id from done order by 1") };
}

const ofTenant = [
  { id: "good", tenant: "a" },
  { id: "fraud", tenant: "a" },
];

test("a rebuild without the original's tenant is refused before it writes anything, unless it is allowed", async (t) => {
  const { replay, file, done, store } = await original(t, ofTenant);
  const given = file("all", ofTenant);
  await assert.rejects(replay({ policy, ...given }).finished, refusal);
  assert.deepEqual([await done(), await listReplays(store)], [[], []]);
  await replay({ policy, ...given, allowMissingTenant: true }).finished;
  assert.deepEqual(await done(), ["fraud", "good"]);
});

test("a rebuild that reads the original's tenant follows its decisions", async (t) => {
  const { replay, file, done } = await original(t, ofTenant);
  await replay({ policy, ...file("whole", ofTenant, { path: "/tenant" }) }).finished;
  assert.deepEqual(await done(), ["good"]);
});

test("an original with and without tenants refuses only the source that has lost them", async (t) => {
  const lines = [{ id: "plain" }, ...ofTenant];
  const { replay, file, done } = await original(t, lines);
  await assert.rejects(replay({ policy, ...file("all", lines) }).finished, refusal);
  assert.deepEqual(await done(), []);
  await replay({ policy, ...file("bare", [{ id: "plain" }, { id: "good" }, { id: "new" }]) }).finished;
  assert.deepEqual(await done(), ["good", "new", "plain"]);
});
