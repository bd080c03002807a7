import assert from "node:assert/strict";
import { test } from "node:test";
import { tour } from "../../src/queue/tour.ts";
import type { SchemaStores } from "../../src/store/many-schemas/schema-stores.ts";
import { gate, inTime } from "../support/wait.ts";

test("a tour goes on past a schema that does not answer, and ends although none answers any more", async () => {
  const stores = { list: () => Promise.resolve(["a", "b", "c"]) } as unknown as SchemaStores;
  const { opened, open } = gate();
  const stopping = new AbortController();
  const visited: string[] = [];
  const visit = (schema: string): Promise<void> => {
    visited.push(schema);
    if (schema === "b") open();
    return new Promise(() => undefined);
  };
  const ended = tour({ stores, roundMs: 1, begin: () => Promise.resolve(), visit }, stopping.signal);
  await inTime("the second schema is visited", opened);
  setTimeout(() => stopping.abort(), 1_100);
  await inTime("the tour ends", ended);
  assert.deepEqual(visited, ["a", "b"]);
});
