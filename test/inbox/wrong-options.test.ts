import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { edifact, x12 } from "../../src/edi.ts";
import { createAdmin, defineConsumer, formats, ndjson, postgres } from "../../src/index.ts";
import { httpDestination } from "../../src/relay.ts";

// It never connects.
const pool = new pg.Pool();
const store = postgres(pool);
const openAs = (name: string) =>
  defineConsumer({ name, pool, routes: { events: { handler: () => undefined } } });

test("an option that would change ids is refused by its name", () => {
  for (const [call, message] of [
    [() => formats.sqs({ idpath: "/id" } as never), /Did you mean idPath/],
    [() => ndjson({ from: "f", identity: "stripe", tennant: "a" } as never), /Did you mean tenant/],
    [() => edifact({ period: "Year" as never }), /period must be one of/],
    [() => x12({ unit: "Interchange" as never }), /unit must be one of/],
    [() => formats.github({ producer: "shop\n" }), /producer .* white space/],
    [() => openAs("accounting\r"), /name .* white space/],
  ] as const)
    assert.throws(call, { code: "invalid-option", message });
});

test("an unknown option throws, and the error suggests the nearest name", () => {
  for (const [call, message] of [
    [
      () => formats.json({ idPath: "/id", producer: "shop", comment: "x" } as never),
      /no option json: comment/,
    ],
    [
      () => createAdmin({ store, handlr: {} } as never),
      /no option createAdmin: handlr\. Did you mean handler\?/,
    ],
    [() => httpDestination({ url: "https://example.test", timeout: 5 } as never), /Did you mean timeoutMs\?/],
    [
      () => httpDestination({ url: "https://example.test", maxAttempts: 3 } as never),
      /no option .*maxAttempts/,
    ],
  ] as const)
    assert.throws(call, { code: "invalid-option", message });
});

test("a name with white space stays usable for ids that were stored under it", (t) => {
  process.env["INBOX_EXACT_NAMES"] = "1";
  t.after(() => delete process.env["INBOX_EXACT_NAMES"]);
  assert.equal(openAs("accounting\r").name, "accounting\r");
});
