import assert from "node:assert/strict";
import { test } from "node:test";
import { compileErrors } from "../support/compile-examples.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";

test("the examples of docs/reference/metrics.md and docs/doctor.md compile, count a message, and continue its trace", async (t) => {
  const examples = ["docs/reference/metrics.md", "docs/doctor.md"].flatMap(examplesOf);
  const [registry, sdk, tracing, told] = ["register(register)", "new NodeSDK", "traced(", "onProblem"].map(
    (part) => examples.find((text) => text.includes(part)),
  );
  const program = `
    ${tracing}${registry}${sdk}
    const message = { producer: "p", id: "1", payload: '{"account":"a","cents":5}' };
    console.log((await billing.route("payments").process(message)).outcome);
    console.log(/^inbox_messages_total.*$/m.exec(await register.metrics())?.[0]);
    await sdk.shutdown();
    await billing.close();`;
  const outsideOfRoutes = `import type { Message } from "transactional-inbox";
    import { traced } from "transactional-inbox/opentelemetry";
    export const credit = traced((message: Message, { tx }) => tx.query(message.id));`;
  const serving = examples
    .find((text) => text.includes("metrics.page()"))!
    .replace('import billing from "./billing.js";', () => told!.replace("export default", "const billing ="));
  assert.deepEqual(compileErrors([program, serving, outsideOfRoutes]), []);
  const lines = (await runExample(t, await exampleDatabase(t), "watching", program, {})).split("\n");
  assert.deepEqual(lines.slice(0, 2), [
    "applied",
    'inbox_messages_total{inbox_consumer_name="billing",inbox_producer_name="p",inbox_outcome="applied"} 1',
  ]);
  for (const name of ["inbox.messages", "inbox.claim.duration", "inbox.storage.size"])
    assert.ok(lines.includes(name), name);
});
