// The recipes of docs/existing-application.md, for what the inbox cannot see.
import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { EventEmitter } from "node:events";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import test from "node:test";
import { compileFunction } from "node:vm";
import { defineConsumer, sent } from "../../../src/index.ts";
import { afterCommit, joined } from "../../../src/joined.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { installPackages } from "../../support/install-packages.ts";
import { gate, until } from "../../support/wait.ts";
import { fail, messageOf, openScene } from "./scene.ts";
import { resultOf } from "../../support/failed-call.ts";

const guide = readFileSync(join(import.meta.dirname, "../../../docs/existing-application.md"), "utf8");

/** Runs the first block of code under a heading, with these variables. */
function runRecipe(heading: string, variables: object): Promise<void> {
  const [, code] = /```js\n([^]*?)```/.exec(guide.slice(guide.indexOf(`### ${heading}`)))!;
  const run = compileFunction(`return (async () => { ${code} })()`, Object.keys(variables));
  return Reflect.apply(run, undefined, Object.values(variables)) as Promise<void>;
}

test("a bound job of p-queue writes in the transaction of its own message", async (t) => {
  const folder = await installPackages("p-queue", { "p-queue": "6.6.2" });
  const { default: Queue } = createRequire(join(folder, "package.json"))("p-queue") as {
    default: new (options: object) => { readonly size: number };
  };
  const queue = new Queue({ concurrency: 1 });
  const { routeWith, write, takeRows } = await openScene(t, "Drizzle on pg", joined);
  const [firstRuns, firstIsDone] = [gate(), gate()];
  async function addCredits(id: string): Promise<void> {
    firstRuns.open();
    await (id === "first" ? until(() => queue.size === 1) : firstIsDone.opened);
    await write(id);
  }
  const route = routeWith(async ({ id }) => {
    await runRecipe("Queues that handlers share", { queue, AsyncResource, addCredits, invoice: id });
    if (id === "second") fail();
  });
  const first = route.process(messageOf("first")).finally(firstIsDone.open);
  await firstRuns.opened;
  const second = await route.process(messageOf("second")).catch(resultOf);
  assert.deepEqual(
    [(await first).outcome, second.outcome, await takeRows()],
    ["applied", "failed", ["first"]],
  );
});

test("a listener without a catch runs only after a commit", async (t) => {
  const { handle, write, takeRows } = await openScene(t, "Drizzle on pg", joined);
  const listeners: Promise<unknown>[] = [];
  const events = new EventEmitter().on(
    "paid",
    (id: string) => void listeners.push(new Promise(setImmediate).then(() => write(id))),
  );
  const outcomes = await handle(
    async ({ id }) => {
      await runRecipe("Event listeners", { afterCommit, events, invoice: id });
      if (id === "bad") fail();
    },
    {},
    ["bad", "good"],
  );
  await Promise.all(listeners);
  assert.match(outcomes, /midway,applied$/);
  assert.deepEqual(await takeRows(), ["good"]);
});

test("a job reaches the application's queue after the commit, also if that queue was down", async (t) => {
  const { pool, orm, schema } = await openScene(t, "Drizzle on pg", joined);
  const section = guide.slice(guide.indexOf("### Jobs, caches and emails"));
  const added: unknown[] = [];
  let calls = 0;
  const queue = { add: (...job: unknown[]) => (calls++ === 0 ? fail() : added.push(job)) };
  const options = compileFunction(`return { ${/```js\n([^]*?)```/.exec(section)![1]} }`, ["queue", "sent"]);
  const lines = section
    .match(/(?<=^\+).*/gm)!
    .slice(1, 3)
    .join("\n");
  const request = compileFunction(`return (async () => { ${lines} })()`, [
    "billing",
    "prisma",
    "teamId",
    "randomUUID",
  ]);
  async function handler({ id }: { id: string }): Promise<void> {
    await Reflect.apply(request, undefined, [billing, orm, id, randomUUID]);
    if (id === "bad") fail();
  }
  const billing = defineConsumer({
    ...(Reflect.apply(options, undefined, [queue, sent]) as object),
    name: "billing",
    pool,
    schema,
    orm: () => orm,
    routes: { stripe: { handler } },
  });
  onTestEnd(t, () => billing.close());
  for (const [id, outcome] of Object.entries({ bad: "failed", good: "applied" }))
    assert.equal((await billing.route("stripe").process(messageOf(id)).catch(resultOf)).outcome, outcome);
  await billing.start({ port: false, signals: false });
  await until(() => added.length > 0);
  assert.match(JSON.stringify(added), /^\[\["sync-seats",\{"teamId":"good"\},\{"jobId":"[^"]+"\}\]\]$/);
});
