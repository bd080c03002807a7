import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { edifact, x12 } from "../../src/edi.ts";
import { createAdmin, createInbox, formats, ndjson, postgres } from "../../src/index.ts";
import { httpDestination } from "../../src/relay.ts";

// It never connects.
const store = postgres(new pg.Pool());

test("an option that would change ids or switch off a limit is refused by its name", () => {
  const run = (options: object): unknown =>
    createInbox({ store, consumer: "a" }).run(
      ndjson({ from: "f", identity: "stripe" }),
      () => undefined,
      options,
    );
  for (const [call, message] of [
    [() => formats.sqs({ idpath: "/id" } as never), /Did you mean idPath/],
    [() => ndjson({ from: "f", identity: "stripe", tennant: "a" } as never), /Did you mean tenant/],
    [() => edifact({ period: "Year" as never }), /period must be one of/],
    [() => x12({ unit: "Interchange" as never }), /unit must be one of/],
    [() => formats.github({ producer: "shop\n" }), /producer .* white space/],
    [() => createInbox({ store, consumer: "accounting\r" }), /consumer .* white space/],
    [() => run({ maxInHand: -1 }), /maxInHand must be/],
    [() => run({ stalledAfterMs: "1m" }), /stalledAfterMs must be/],
    [
      () => run({ kept: "40d" }),
      /kept must be a function, such as async \(\) => kafkaFacts\(topic, config\)/,
    ],
  ] as const)
    assert.throws(call, { code: "invalid-option", message });
});

test("a harmless unknown option gets a warning, and a deprecated one none", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  formats.json({ idPath: "/id", producer: "shop", comment: "x" } as never);
  createAdmin({ store, redakt: [] } as never);
  httpDestination({ url: "https://example.test", maxAttempts: 3, timeout: 5 } as never);
  assert.deepEqual(
    mock.calls.map((call) => call.arguments[0]),
    [
      "There is no option json: comment. It is ignored.",
      "There is no option createAdmin: redakt. It is ignored. Did you mean redact?",
      "There is no option httpDestination: timeout. It is ignored. Did you mean timeoutMs?",
    ],
  );
});

test("a name with white space stays usable for ids that were stored under it", (t) => {
  process.env["INBOX_EXACT_NAMES"] = "1";
  t.after(() => delete process.env["INBOX_EXACT_NAMES"]);
  assert.equal(createInbox({ store, consumer: "accounting\r" }).consumer, "accounting\r");
});
