import assert from "node:assert/strict";
import test from "node:test";
import { defineConsumer, sql, statement, type Message } from "../../src/index.ts";
import { quietly, shop } from "./support.ts";

const missing = undefined as unknown;

test("a message with a missing field is kept, names the handler's line, and is applied after the fix", async (t) => {
  const { options, closing, admin, bookings, booked, retryAll } = await shop(t);
  const reading = (field: string) => {
    const handler = (message: Message) =>
      sql`insert into public.booking (entry) values (${(message.json() as Record<string, unknown>)[field]})`;
    return closing(defineConsumer({ ...options, routes: { orders: { handler } } }));
  };
  const order = { producer: "shop", id: "1", json: { name: "tea" } };
  const { outcome, error } = await reading("title").route("orders").process(order);
  assert.equal(outcome, "rejected");
  assert.match(
    error!.message,
    /Value 1 of the statement at .*undefined-values\.test\.ts:12:\d+ is undefined/,
  );
  assert.deepEqual([await bookings(), await admin.countQuarantine()], [[], 1]);

  await reading("name").start(quietly);
  await retryAll();
  assert.deepEqual(await booked(1), ["tea"]);
});

test("refuses undefined in arrays, in fragments, beside fragments, and in statement", () => {
  for (const build of [
    () => sql`select ${1}, ${[1, missing]}`,
    () => sql`select ${[[missing]]}`,
    () => sql`select ${Number(missing) / 100}`,
    () => sql`select ${new Array<number>(2)}`,
    () => sql`select ${sql`${missing}`}`,
    () => sql`select ${sql`1`}, ${missing}`,
    () => statement("select $1", [missing]),
  ])
    assert.throws(build, { code: "invalid-handler", message: /undefined-values\.test\.ts:\d+.*\?\? null/ });
});

test("takes null, false values, and objects with optional fields", () => {
  const values = [missing ?? null, 0, "", false, [null], [], { note: undefined }, [{ note: undefined }]];
  for (const value of values) assert.deepEqual(sql`select ${value}`.values, [value]);
});

/** Only compiled. */
export function types<Id extends string, Any>(given: {
  id: Id;
  any: Any;
  optional?: string;
  list: (number | undefined)[];
  lists: (number | null)[][];
  unknowns: unknown[];
  record: Record<string, unknown>;
  shape: { note?: string };
  // eslint-disable-next-line @typescript-eslint/no-explicit-any
  parsed: any;
}): unknown[] {
  const { id, any, optional, list, lists, unknowns, record, shape } = given;
  return [
    sql`${id} ${[id]} ${any ?? null} ${optional ?? null} ${lists} ${unknowns} ${record} ${shape} ${given.parsed}`,
    sql`${missing} ${missing ?? null} ${new Date()} ${Buffer.from("")} ${1n} ${sql`1`} ${[] as const}`,
    sql(null as unknown as TemplateStringsArray, ...unknowns),
    // @ts-expect-error It may be undefined.
    sql`${optional}`,
    // @ts-expect-error An item may be undefined.
    sql`${list}`,
    // @ts-expect-error It is undefined.
    sql`${undefined}`,
  ];
}
