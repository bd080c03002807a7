import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import test, { type TestContext } from "node:test";
import { createAdmin, formats, quarantine } from "../../../src/index.ts";
import { listReplays, replayFile, type ReplaySource } from "../../../src/replay.ts";
import { testReplay, why } from "./support.ts";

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
  function file(name: string, lines: readonly Line[], tenantFrom?: { path: string }): ReplaySource {
    writeFileSync(at.path(name), lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
    return replayFile({
      from: at.path(name),
      identity: formats.json({ idPath: "/id", producer: "shop", tenantFrom }),
    });
  }
  return { ...at, file, done: () => at.column<string>("select message_id from done order by 1") };
}

const ofTenant = [
  { id: "good", tenant: "a" },
  { id: "fraud", tenant: "a" },
];

test("a rebuild without the original's tenant is refused before it writes anything, unless it is allowed", async (t) => {
  const { replay, file, done, store } = await original(t, ofTenant);
  const source = file("all", ofTenant);
  await assert.rejects(replay({ policy, source }).finished, refusal);
  assert.deepEqual([await done(), await listReplays(store)], [[], []]);
  await replay({ policy, source, allowMissingTenant: true }).finished;
  assert.deepEqual(await done(), ["fraud", "good"]);
});

test("a source that may not be read twice is opened once, and judged by its first messages", async (t) => {
  const { replay, file, done } = await original(t, ofTenant);
  let opened = 0;
  const once = (source: ReplaySource): ReplaySource => ({
    name: source.name,
    open: (place) => (opened++, source.open(place)),
  });
  await assert.rejects(replay({ policy, source: once(file("bare", ofTenant)) }).finished, refusal);
  await replay({ policy, source: once(file("whole", ofTenant, { path: "/tenant" })) }).finished;
  assert.deepEqual([await done(), opened], [["good"], 2]);
});

test("an original with and without tenants refuses only the source that has lost them", async (t) => {
  const lines = [{ id: "plain" }, ...ofTenant];
  const { replay, file, done } = await original(t, lines);
  await assert.rejects(replay({ policy, source: file("all", lines) }).finished, refusal);
  assert.deepEqual(await done(), []);
  await replay({ policy, source: file("bare", [{ id: "plain" }, { id: "good" }, { id: "new" }]) }).finished;
  assert.deepEqual(await done(), ["good", "new", "plain"]);
});
