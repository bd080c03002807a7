import assert from "node:assert/strict";
import { test } from "node:test";
import { RunningNotes } from "../../src/queue/running-notes.ts";
import type { RunningElsewhere } from "../../src/store/workers/running.ts";
import { gate, until } from "../support/wait.ts";

function notesWith(answer: () => Promise<readonly RunningElsewhere[]>) {
  const writes: (readonly string[])[] = [];
  const errors: unknown[] = [];
  const notes = new RunningNotes(
    (running) => {
      writes.push(running);
      return answer();
    },
    (error) => errors.push(error),
  );
  return { notes, writes, errors };
}

const work = (): Promise<string> => Promise.resolve("ran");

for (const [workers, dead, outcome] of [
  [1, 0, "ran"],
  [1, 1, "ran"],
  [2, 0, "undecided"],
  [2, 1, "undecided"],
  [2, 2, "suspect"],
  [3, 2, "suspect"],
] as const) {
  test(`a message that ${workers} other workers have noted, of which ${dead} are dead: ${outcome}`, async () => {
    const { notes } = notesWith(() => Promise.resolve([{ digest: "a", workers, dead }]));
    assert.deepEqual(await Promise.all([notes.run(["a"], work), notes.run(["b"], work)]), [outcome, "ran"]);
  });
}

test("batches that begin together share a write, and the next write leaves out those that have ended", async () => {
  const { notes, writes } = notesWith(() => Promise.resolve([]));
  const { opened, open } = gate();
  const slow = notes.run(["slow"], () => opened);
  await notes.run(["a", "b"], work);
  await notes.run(["c"], work);
  open();
  await slow;
  await notes.tidy();
  await notes.tidy();
  assert.deepEqual(writes, [["slow", "a", "b"], ["slow", "c"], []]);
});

test("a message that waits is taken out of the note at once", async () => {
  const { notes, writes } = notesWith(() => Promise.resolve([{ digest: "a", workers: 2, dead: 0 }]));
  await notes.run(["a"], work);
  await until(() => writes.length === 2);
  assert.deepEqual(writes, [["a"], []]);
});

test("only the first batch waits for a write that gets no answer", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { notes } = notesWith(() => gate().opened.then(() => []));
  const first = notes.run(["a"], work);
  t.mock.timers.tick(2_000);
  assert.deepEqual([await first, await notes.run(["b"], work)], ["ran", "ran"]);
});

test("a message runs although its note fails, or gets no answer", async () => {
  const refusal = new Error("The database is away.");
  const failing = notesWith(() => Promise.reject(refusal));
  const silent = notesWith(() => gate().opened.then(() => []));
  assert.deepEqual(await Promise.all([failing, silent].map(({ notes }) => notes.run(["a"], work))), [
    "ran",
    "ran",
  ]);
  assert.deepEqual(failing.errors, [refusal]);
});
