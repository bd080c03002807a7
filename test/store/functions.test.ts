import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { changedFunctions } from "../../scripts/schema/changed-functions.ts";
import { functionFiles, parseFunction } from "../../scripts/schema/function-files.ts";
import { stepModule } from "../../scripts/schema/generated-files.ts";
import { thisRelease } from "../../src/store/schema/release.ts";
import { releasedSteps } from "../../src/store/schema/released/steps.ts";
import { step, type Step } from "../../src/store/schema/step.ts";
import { testDatabase } from "../support/postgres.ts";

const files = functionFiles();
const unreleased = thisRelease.steps.slice(releasedSteps().length);

/** All files, with one replacement in one of them. */
function edited(name: string, from: string, to: string) {
  assert.ok(files.find((file) => file.name === name)?.statement.includes(from), from);
  return files.map((file) =>
    file.name === name ? { ...file, statement: file.statement.replace(from, () => to) } : file,
  );
}

test("each function of a migrated database equals its file", async (t) => {
  const changed = await changedFunctions(await testDatabase(t), files, unreleased);
  const heads = changed.map((statement) => statement.slice(0, 60));
  assert.deepEqual(heads, [], "The next step is out of date. Run: npm run schema");
});

test("the next step has only what differs, and installs it unchanged", async (t) => {
  const added = parseFunction(
    "odd.sql",
    "-- It's odd,\n--\n-- and new in the inbox.\ncreate or replace function inbox.odd() returns text language sql return '` ${a} \\n ?';\n",
  );
  const wanted = [...edited("hand_of", "set jit = off", "set jit = off\nset work_mem = '8MB'"), added];
  const changed = await changedFunctions(await testDatabase(t), wanted, unreleased);
  assert.deepEqual(changed, [
    wanted.find(({ name }) => name === "hand_of")!.statement,
    added.statement,
    "comment on function inbox.odd is 'It''s odd, and new in the inbox.';",
  ]);
  const steps = runInNewContext(stepModule(changed).split(" => ")[1]!, { step }) as Step[];
  assert.deepEqual(await changedFunctions(await testDatabase(t), wanted, [...unreleased, ...steps]), []);
});

const head = "hand_of(queue_name text, slot_number smallint)";
const drop = step("drop", [], "drop function inbox.hand_of;");

for (const [change, wanted, steps = []] of [
  ["one more argument", edited("hand_of", head, head.replace(")", ", most int default 1)"))],
  ["another type of an argument", edited("hand_of", "slot_number smallint", "slot_number int")],
  ["another name of an argument", edited("hand_of", "(queue_name text", "(queue text")],
  ["another result", edited("hand_of", "returns bigint[]", "returns int[]")],
  ["another result after a drop", edited("hand_of", "returns bigint[]", "returns int[]"), [drop]],
  ["no file", files.filter(({ name }) => name !== "hand_of")],
] as const)
  test(`a released function with ${change} is refused`, async (t) => {
    await assert.rejects(
      changedFunctions(await testDatabase(t), wanted, [...unreleased, ...steps]),
      /^Error: Processes of earlier releases need the function hand_of\(queue_name text, slot_number smallint\) returns bigint\[\]\./,
    );
  });

test("a function that only a hand-written step has is refused", async (t) => {
  const stray = step("stray", [], "create function inbox.stray() returns int language sql return 1;");
  await assert.rejects(
    changedFunctions(await testDatabase(t), files, [...unreleased, stray]),
    /The function stray needs a file/,
  );
});

test("a file must hold a comment and the function of its name, and nothing else", () => {
  const statement = "create or replace function inbox.one() returns int language sql return 1;";
  assert.equal(parseFunction("one.sql", `-- One.\n${statement}\n`).statement, statement);
  for (const [path, text] of [
    ["one.sql", statement],
    ["two.sql", `-- One.\n${statement}`],
    ["one.sql", `-- One.\n${statement}\ndrop table inbox.waiting;`],
  ] as const)
    assert.throws(() => parseFunction(path, text), /must hold a comment, and then only the statement/);
});
