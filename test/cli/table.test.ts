import assert from "node:assert/strict";
import test from "node:test";
import { tableOf, tableWithTexts } from "../../src/cli/output/table.ts";

const head = ["id", "last failed", "error"];
const rows = [
  ["17", "2030-01-31T12:00:00.123Z", "Error: no account 17, and none that is like it"],
  ["18", "2030-01-31T12:00:01.456Z", "Error: no"],
];

test("a table that fits, or goes to a file, has its frame and everything in it", () => {
  const framed = tableOf(head, rows, undefined);
  assert.match(framed, /│ 17 │ 2030-01-31T12:00:00\.123Z │ Error: no account 17, and none that is like it │/);
  assert.equal(tableOf(head, rows, 200), framed);
});

test("a table that is too wide loses its frame, milliseconds and the end of its last column", () => {
  const lines = tableOf(head, rows, 70)
    .split("\n")
    .map((line) => line.trimEnd());
  assert.deepEqual(lines, [
    "id  last failed           error",
    "17  2030-01-31T12:00:00Z  Error: no account 17, and none that is like…",
    "18  2030-01-31T12:00:01Z  Error: no",
  ]);
});

test("one that is wider still has the last column below each row, and above them what is the same in all", () => {
  const lines = tableOf(
    ["id", "status", "last failed", "error"],
    rows.map(([id, ...rest]) => [id!, "open", ...rest]),
    40,
  )
    .split("\n")
    .map((line) => line.trimEnd());
  assert.deepEqual(lines, [
    "All: status open",
    "id  last failed",
    "17  01-31 12:00",
    "  Error: no account 17, and none that i…",
    "18  01-31 12:00",
    "  Error: no",
  ]);
});

test("on a very narrow terminal one record stands below the other, whole", () => {
  assert.equal(
    tableOf(head, rows.slice(1), 12),
    "id           18\nlast failed  2030-01-31T12:00:01Z\nerror        Error: no",
  );
});

test("characters that are two columns wide stay in their columns", () => {
  const lines = tableOf(
    ["name", "error"],
    [
      ["会計", "a"],
      ["🚀", "b"],
      ["café", "c"],
    ],
    12,
  ).split("\n");
  assert.deepEqual(lines, ["name  error", "会計  a", "🚀    b", "café  c"]);
});

test("long texts stand below their rows, whole, and no line is wider than 120", () => {
  const texts = [`no account ${"x".repeat(170)}`, "many words ".repeat(17).trim(), "会計".repeat(90)];
  const lines = tableWithTexts(texts, (error) => ({ at: new Date(0), error }), 120).split("\n");
  assert.deepEqual(lines.slice(0, 3), ["at", "1970-01-01T00:00Z", "  no account"]);
  assert.deepEqual(
    lines.filter((line) => line.replaceAll(/[会計]/g, "xx").length > 120),
    [],
  );
  const below = lines.filter((line) => line.startsWith("  ")).join("");
  assert.equal(below.replaceAll(" ", ""), texts.join("").replaceAll(" ", ""));
});
