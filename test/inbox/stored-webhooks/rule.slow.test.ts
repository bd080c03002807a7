import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "node:test";
import { build } from "esbuild";
import { mustWait } from "../../../src/inbox/stored-webhooks/order-rule.ts";
import { Round } from "../../../src/inbox/stored-webhooks/round.ts";
import { histories } from "./histories.ts";
import type { Rule } from "./model.ts";
import { firstBreak, promises } from "./promises.ts";

test("every history of up to three webhooks keeps every promise", () => {
  assert.equal(firstBreak({ Round, mustWait }, histories([1, 2, 3])), undefined);
});

for (const [length, oneIn] of [
  [4, 23],
  [5, 401],
] as const)
  test(`with ${length} webhooks, all simple faults and one in ${oneIn} other histories keep every promise`, () => {
    assert.equal(firstBreak({ Round, mustWait }, histories([length], oneIn)), undefined);
  });

/** For each promise, a piece of the rule and a wrong replacement. */
const faults: Record<keyof typeof promises, readonly [right: string, wrong: string]> = {
  "a webhook runs only when each earlier one is applied or stored": [
    'if (webhook.state === "held") return "held";',
    "",
  ],
  "webhooks that wait for one cause keep their order": [
    "hasFailed(webhook) ? hasFailed(one)",
    "false ? hasFailed(one)",
  ],
  "a webhook that got 202 keeps its place after a glitch, unless two of its type have failed before it": [
    "failures <= firstRetries",
    "false",
  ],
  "a good webhook waits only for first retries, and for a limited number of failed runs": [
    "this.#failed.add(position);",
    "",
  ],
  "all are applied once, and a service continues within maxDelayMs": [
    "this.#recovered = webhook.position;",
    ";",
  ],
  "a process rolls back a webhook at most once, and after a simple fault a type": [
    'one.state === "overtaken" && one.type !== type',
    "false",
  ],
};

async function ruleWith(right: string, wrong: string): Promise<Rule> {
  const resolveDir = resolve(import.meta.dirname, "../../../src/inbox/stored-webhooks");
  const contents = 'export * from "./round.ts"; export * from "./order-rule.ts";';
  const { outputFiles } = await build({
    stdin: { contents, resolveDir },
    bundle: true,
    format: "esm",
    write: false,
  });
  const { text } = outputFiles[0]!;
  assert.ok(text.includes(right), `The rule no longer has "${right}".`);
  return (await import(`data:text/javascript,${encodeURIComponent(text.replace(right, wrong))}`)) as Rule;
}

for (const [name, check] of Object.entries(promises))
  test(`a planted fault breaks the promise that ${name}`, async () => {
    const rule = await ruleWith(...faults[name as keyof typeof promises]);
    assert.notEqual(firstBreak(rule, histories([2, 3, 4], 23), { check }), undefined);
  });
