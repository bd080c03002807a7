import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

async function answersOf(reader: string): Promise<Record<string, unknown>> {
  const words = ["--max-old-space-size=256", `${import.meta.dirname}/small-heap.ts`, reader];
  return JSON.parse((await promisify(execFile)(process.execPath, words)).stdout) as Record<string, unknown>;
}

for (const [reader, read] of [
  ["line", "read"],
  ["json", "object"],
  ["list", "object"],
] as const)
  test(`the reader "${reader}" parses JSON up to the limits, and names the limit of larger JSON`, async () => {
    const answers = await answersOf(reader);
    assert.match(String(answers["deep"]), /over (500 levels|1000000 objects and arrays)/);
    assert.match(String(answers["objects"]), /over 1000000 objects and arrays/);
    assert.match(String(answers["numbers"]), /over 4000000 values/);
    assert.match(String(answers["members"]), /over 250000 members/);
    for (const name of ["mostObjects", "mostNumbers", "longInteger", "orderLines"])
      assert.equal(answers[name], read, name);
    if (reader === "line") assert.match(String(answers["captures"]), /more than 10000 messages/);
  });

test("a redaction hides a payload as a whole if it is too wide to take apart", async () => {
  const { objects, mostNumbers, indented } = await answersOf("redact");
  assert.deepEqual([objects, mostNumbers, indented], [undefined, undefined, 191_001]);
});

test("an error is masked as a whole if its payload has too many hidden values", async () => {
  const { orderLines, names } = await answersOf("mask");
  assert.deepEqual([orderLines, names], ['The article "***" is unknown.', "***"]);
});

test("a search reports a payload that has too many escapes to decode", async () => {
  const { orderLines, escapes, binary } = await answersOf("search");
  assert.deepEqual([orderLines, escapes, binary], ["absent", "not-text", "not-text"]);
});

test("a page and a diff do not indent a payload that would grow many times over", async () => {
  assert.equal((await answersOf("page"))["indented"], 191_001);
  assert.ok(Number((await answersOf("diff"))["indented"]) < 400_000);
});

test("a form with twelve million plus signs is read", async () => {
  const program = `const { formPayload } = await import("${import.meta.dirname}/../../src/message/form-payload.ts");
    console.log(formPayload("payload=" + "a+".repeat(12e6)).slice(0, 3))`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--max-old-space-size=256", "-e", program]);
  assert.equal(stdout, "a a\n");
});
