import assert from "node:assert/strict";
import { test } from "node:test";
import { transaction, type Connection } from "../../src/store/connection.ts";
import { listQuarantine } from "../../src/store/quarantine/list-quarantine.ts";
import { quarantining, type QuarantineOutcome } from "../../src/store/quarantine/quarantine-message.ts";
import { accept } from "../../src/store/queue/accept.ts";
import { entryOf, leasesOf, name, stored, testStore } from "./support.ts";

test("a message gets no entry if a worker applies its copy between any two statements of the quarantine", async (t) => {
  const { store, take, handle } = await testStore(t);

  /** A worker applies the stored copy right after this statement. Resolves with `undefined` if there are fewer statements. */
  async function raceAfter(statement: number): Promise<QuarantineOutcome | undefined> {
    const message = stored(`m${statement}`);
    await accept(store, name, 5_000, [message]);
    const work = await quarantining(store, name, entryOf(message));
    let sent = 0;
    const outcome = await transaction<QuarantineOutcome>(store, (connection) => {
      const rows: Connection["rows"] = async <Row>(...query: Parameters<Connection["rows"]>) => {
        const isRaced = ++sent === statement;
        const found = await connection.rows<Row>(...query);
        if (isRaced) {
          const { messages } = await take();
          assert.deepEqual(await handle(messages), [message.id]);
          await take({ done: leasesOf(messages) });
        }
        return found;
      };
      return work({ ...connection, rows });
    });
    assert.deepEqual(await listQuarantine(store, {}), [], `after statement ${statement}`);
    return sent < statement ? undefined : outcome;
  }

  const outcomes = new Set<QuarantineOutcome>();
  // The first statement only sets a timeout, and nothing waits for its answer.
  for (let statement = 2, outcome; (outcome = await raceAfter(statement)); statement++) outcomes.add(outcome);
  assert.deepEqual([...outcomes], ["already-applied", "copy-waits"]);
});
