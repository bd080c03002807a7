import assert from "node:assert/strict";
import { defineConsumer } from "../../../src/index.ts";
import type { Body, Plan } from "./plan.ts";
import type { CrashTest } from "./support.ts";

/** Long enough for a busy machine to renew it. */
export const run = { workerLeaseMs: 1_000 };

/** Stores messages as a receiver would, from this process. */
export async function accept(
  { pool, schema }: CrashTest,
  bodies: readonly (Body & { id: string })[],
): Promise<void> {
  // The names are those of the route in `startDeclared`.
  const main = { handler: () => assert.fail("This process only stores."), formerNames: [""] };
  await using consumer = defineConsumer({ name: "accounting", pool, schema, routes: { main } });
  for (const body of bodies) {
    const message = { ...body, producer: "payments", payload: JSON.stringify(body) };
    assert.equal((await consumer.route("main").accept(message)).outcome, "stored");
  }
}

/** The plan of a process that works without a broker. */
export const worker = (more: Partial<Plan> = {}): Partial<Plan> => ({ mode: "work", run, ...more });
/** For `until`. */
export const nothingPending = "not exists (select from pending)";
/** For `until`. It leaves out the rows of sources: a process writes one after a second, with a lease of a minute. */
export const nobodySeemsAlive: string =
  "not exists (select from worker where source = '' and closed_at is null and lease_until > clock_timestamp())";

/** Effects of each key, in the order they were committed to. */
export async function effectsByKey(
  { pool }: CrashTest,
  bodies: readonly Body[],
): Promise<Record<string, string[]>> {
  const { rows } = await pool.query<{ id: string }>("select message_id as id from applied order by n");
  const keyOf = new Map(bodies.map(({ id, key }) => [id, key ?? ""]));
  const byKey: Record<string, string[]> = {};
  for (const { id } of rows) (byKey[keyOf.get(id) ?? ""] ??= []).push(id);
  return byKey;
}

/** `count` messages over `keys` keys, in turn, of the amounts 1, 2, 3, … */
export const bodiesOf = (count: number, keys: number) =>
  Array.from({ length: count }, (_, i) => ({ id: `m${i}`, key: `k${i % keys}`, amount: i + 1 }));

/** The ids of each key, in order. */
export const inOrder = (bodies: readonly (Body & { id: string })[]): Record<string, string[]> => {
  const byKey: Record<string, string[]> = {};
  for (const { id, key } of bodies) (byKey[key ?? ""] ??= []).push(id);
  return byKey;
};
