import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "node:test";
import { guidePrograms } from "./guide-programs.ts";
import { errorsIn, packedProject } from "./packed-project.ts";

const programs = guidePrograms(resolve(import.meta.dirname, "../.."));

test("the program of a block has each line of that block", () => {
  assert.ok(programs.length >= 70, `${programs.length} blocks`);
  for (const { place, block, code } of programs)
    for (const line of block.split("\n").filter((one) => !one.startsWith("// in ")))
      assert.ok(code.includes(line), `${place}: ${line}`);
});

test("every ts block of the README and the guides compiles against the packed package", async (t) => {
  // This shows that the compiler has checked types, and has found those of the package.
  const code = 'import { sql } from "transactional-inbox"; sql`select 1`.expecting("one");';
  const wrong = { place: "wrong", block: code, code, consumer: "" };
  const errors = await errorsIn(await packedProject(t), [...programs, wrong]);
  assert.deepEqual(
    errors.filter((error) => !error.startsWith("wrong:")),
    [],
  );
  assert.match(errors.join(), /^wrong: TS2345/);
});
