import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { project } from "../../cli/project.ts";
import { releases } from "../../history/using.ts";

const books = "({ id }) => sql`insert into public.booking (entry) values (${id})`";

async function withModules(t: TestContext) {
  const place = await releases(t);
  const tools = project(t, place.url);
  const release = (name: string, options: string): string =>
    tools.module(
      name,
      `defineConsumer({ name: "shop", pool, routes: { orders: { format: formats.json({ idPath: "/id", ${options} }), handler: ${books} } } })`,
    );
  return {
    ...place,
    ...tools,
    release,
    correction: `replay run ${tools.module("fix", books)} --compensate fix --why x --at-most 9`,
  };
}

test("the commands that run a handler refuse another producer, and those that only look still work", async (t) => {
  const { inbox, file, release, correction, bookings } = await withModules(t);
  const source = file("orders.ndjson", '{"id":"1"}\n');
  await inbox(0, `run ${release("old", 'producer: "payments"')} --source ${source}`);
  const changed = release("new", 'producer: "checkout"');
  for (const line of [
    `run ${changed} --source ${source}`,
    `run ${changed}`,
    `${correction} --module ${changed} --source ${source}`,
  ])
    assert.match(await inbox(1, line), /acceptChangeFrom: \{ producer: "payments" \}/);
  await inbox(0, `quarantine list --module ${changed}`);
  assert.deepEqual(await bookings(), ["1"]);
});

test("a correction is complete if it has taken an event once that has an id under both names", async (t) => {
  const { inbox, file, release, correction, bookings, open } = await withModules(t);
  const route = open({ orders: { handler() {} } }).route("orders");
  const json = { id: "1", from: "checkout" };
  for (const producer of ["checkout", "payments"]) await route.process({ producer, id: "1", json });
  const module = release("aliased", 'producerPath: "/from", producerAliases: { checkout: "payments" }');
  await inbox(
    0,
    `${correction} --module ${module} --source ${file("orders.ndjson", `${JSON.stringify(json)}\n`)}`,
  );
  assert.deepEqual(await bookings(), ["1"]);
});
