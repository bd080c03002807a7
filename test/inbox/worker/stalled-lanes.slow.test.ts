import assert from "node:assert/strict";
import { test } from "node:test";
import { onTestEnd } from "../../support/cleanup.ts";
import { gate, until } from "../../support/wait.ts";
import { message, testInbox } from "../support.ts";

test("a replica whose handlers hang gives back what it has not begun, and each key keeps its order", async (t) => {
  const { inbox, inboxWith } = await testInbox(t, { lanes: 2, handlerTimeoutMs: 600_000 });
  const keys = 12;
  await inbox.accept(
    Array.from({ length: 10 * keys }, (_, n) => message(`${n}`, { key: `key ${n % keys}` })),
  );
  const applied: number[] = [];
  const hang = gate();
  let hanging = 0;
  const sick = inbox.work(async ({ id }, { afterCommit }) => {
    // Quick messages make it take many at once.
    if (applied.length >= 20) await (hanging++, hang.opened);
    afterCommit(() => applied.push(Number(id)));
  });
  onTestEnd(t, async () => (hang.open(), void (await sick.stop())));
  await until(() => hanging === 2);
  const healthy = inboxWith({}).work(({ id }, { afterCommit }) =>
    afterCommit(() => applied.push(Number(id))),
  );
  onTestEnd(t, async () => void (await healthy.stop()));

  // A hanging message holds its own key, and a key that shares its slot.
  const keysDone = () => applied.filter((n) => n >= 9 * keys).length;
  await until(() => keysDone() >= keys - 4);
  hang.open();
  await until(() => applied.length === 10 * keys);
  for (let key = 0; key < keys; key++) {
    const own = applied.filter((n) => n % keys === key);
    assert.deepEqual(
      own,
      own.toSorted((a, b) => a - b),
    );
  }
});
