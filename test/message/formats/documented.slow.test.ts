import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { edifact } from "../../../src/edi.ts";
import { documentFormatNames } from "../../../src/message/formats/formats.ts";
import { formats } from "../../../src/index.ts";

const text = ["docs/identity.md", "docs/sources/formats.md"]
  .map((page) => readFileSync(new URL(`../../../${page}`, import.meta.url), "utf8"))
  .join("\n");

test("the pages about ids have every format in a table, with a wrong field and what it costs", () => {
  const rows = text
    .split("\n")
    .filter((line) => line.startsWith("| "))
    .map((line) => line.split("|").map((cell) => cell.trim()));
  for (const name of [...formats.names, ...documentFormatNames]) {
    const row = rows.find((cells) => cells[2]?.startsWith(`\`${name}`));
    assert.ok(row !== undefined && row.slice(3, 6).every((cell) => cell.length > 3), name);
  }
});

test("the example of docs/sources/formats.md with a partner's period compiles and reads", () => {
  const yearly = edifact({
    period: ({ sender }) => (sender.id === "9900000000017" ? "year" : "ever"),
  });
  assert.ok(
    text.includes('edifact({ period: ({ sender }) => (sender.id === "9900000000017" ? "year" : "ever") })'),
  );
  assert.equal(yearly.name, "edifact");
});
