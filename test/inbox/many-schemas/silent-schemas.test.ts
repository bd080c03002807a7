import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setImmediate as settled } from "node:timers/promises";
import type { Driver, DriverConnection } from "../../../src/store/drivers/driver.ts";
import type { Silence } from "../../../src/store/many-schemas/find-silence.ts";
import { SilentSchemas } from "../../../src/store/many-schemas/silent-schemas.ts";

interface Probe {
  readonly schema: string;
  readonly end: (silence: Silence | undefined) => void;
}

const silence = (...schemas: string[]): Silence => ({ schemas: new Set(schemas), blockedPid: undefined });

/** The test answers each statement and each probe, and moves the clock. */
function setUp(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const probes: Probe[] = [];
  const closed: string[] = [];
  const silent = new SilentSchemas((schema) => new Promise((end) => probes.push({ schema, end })));
  /** Resolves with what answers the statement. */
  async function send(schema: string): Promise<() => void> {
    let answer!: (result: unknown) => void;
    const connection = {
      query: () => new Promise((resolve) => (answer = resolve)),
      discard: () => void closed.push(schema),
    } as unknown as DriverConnection;
    const driver: Driver = { name: "fake", maxConnections: 10, connect: () => Promise.resolve(connection) };
    void (await silent.guard(driver, schema).connect(1)).query("select");
    return () => answer({ rows: [] });
  }
  async function pass(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left--) {
      await settled();
      t.mock.timers.tick(1_000);
    }
    await settled();
  }
  return { silent, probes, closed, send, pass };
}

test("a long statement goes on while its schema answers probes", async (t) => {
  const { silent, probes, closed, send, pass } = setUp(t);
  await send("a");
  for (let round = 0; round < 10; round++) {
    await pass(6);
    probes[round]!.end(undefined);
  }
  await pass(1);
  assert.deepEqual([probes.length, closed, silent.schemas()], [10, [], []]);
});

test("a late probe is not evidence if the statement has its answer by then", async (t) => {
  const { silent, probes, closed, send, pass } = setUp(t);
  const answer = await send("a");
  await pass(2);
  answer();
  await send("a");
  await pass(1);
  probes[0]!.end(silence("a"));
  await pass(0);
  assert.deepEqual([closed, silent.schemas()], [[], []]);
});

test("all schemas of a worker that hangs have one probe, and no connection until it is answered", async (t) => {
  const { silent, probes, closed, send, pass } = setUp(t);
  for (const schema of ["a", "a", "b"]) await send(schema);
  await pass(10);
  await send("healthy").then((answer) => answer());
  assert.equal(probes.length, 1);
  probes[0]!.end(silence("a", "b", "c"));
  await pass(10);
  assert.deepEqual([probes.length, closed, silent.schemas()], [2, ["a", "a", "b"], ["a", "b", "c"]]);
  await assert.rejects(send("c"), { code: "store-unavailable", message: 'Schema "c" does not answer.' });
  probes[1]!.end(undefined);
  await pass(0);
  assert.deepEqual(silent.schemas(), []);
  await send("c");
});
