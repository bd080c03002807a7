// Plays the changelog's steps from a chain of nightly jobs to a schedule, with the real build of 0.13.0.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { definitionOf } from "../../src/consumer/define-consumer.ts";
import { openSchedules } from "../../src/consumer/schedules/schedules.ts";
import type { Consumer, ConsumerDefinition, MessageHandler, Tick } from "../../src/index.ts";
import { clockOf } from "../../src/outbox/clock.ts";
import { define } from "../consumer/later.ts";
import { shop } from "../consumer/support.ts";
import { importReleased } from "./build-release.ts";

const current = { defineConsumer: define, definitionOf };
const previous = (await importReleased("51baf43b", ["src/consumer/define-consumer.ts"])) as typeof current;

const [hour, day] = [3_600_000, 86_400_000];
const dateOf = (time: number): string => new Date(time).toISOString().slice(0, 10);
const jobOf = (date: string) => ({
  destination: "nightly",
  id: `nightly/${date}`,
  json: { date },
  notBefore: new Date(`${date}T02:00Z`),
});

// The table has no unique index, so a second run would show.
const work: MessageHandler = (job, { tx }) =>
  tx.query("insert into public.booking (entry) values ($1)", [(job.json() as Tick).date]);
const workAndSend: MessageHandler = async (job, context) => {
  await work(job, context);
  context.outbox.send(jobOf(dateOf(Date.parse((job.json() as Tick).date) + day)));
};
const request: MessageHandler = ({ data }, { outbox }) => void outbox.send(jobOf((data as Tick).date));

const schedule = "0 2 * * *";
const programs = {
  "0.13.0": { nightly: { handler: workAndSend } },
  "step 1": { nightly: { handler: workAndSend }, night: { schedule, handler: request } },
  "step 2": { nightly: { handler: work }, night: { schedule, handler: request } },
  "step 3": { nightly: { handler: work }, night: { schedule, handler: work } },
  "step 4": { night: { schedule, handler: work } },
} satisfies Record<string, ConsumerDefinition["routes"]>;
type Program = keyof typeof programs;

/** A service that is first deployed at noon on a 1 January. */
async function service(t: TestContext) {
  const { options, pool, bookings, closing } = await shop(t);
  const first = Date.UTC(new Date().getUTCFullYear() + 2, 0, 1, 12);
  let now = first;
  let replicas: { readonly consumer: Consumer; readonly definition: ConsumerDefinition }[] = [];

  /** Runs all replicas at once, until their messages and effects have had their turns. */
  async function run(): Promise<void> {
    for (let round = 0; round < 2; round++)
      await Promise.all(replicas.map(({ consumer }) => consumer.runDue({ timeLimitMs: 60_000 })));
  }

  async function skip(ms: number): Promise<void> {
    now += ms;
    for (const { definition } of replicas) clockOf(definition).aheadMs = now - Date.now();
    await pool.query("update inbox.waiting set due_at = due_at - $1 * interval '1 ms'", [ms]);
    // A search for due rows starts at these marks, so they must move too.
    await pool.query(
      "update inbox.slot set due_from = due_from - $1 * interval '1 ms', next_due = next_due - $1 * interval '1 ms'",
      [ms],
    );
  }

  async function start(program: Program): Promise<void> {
    const release = program === "0.13.0" ? previous : current;
    const destinations = program === "step 4" ? {} : { destinations: { nightly: { route: "nightly" } } };
    const consumer = closing(
      release.defineConsumer({ ...options, routes: programs[program], ...destinations }),
    );
    replicas.push({ consumer, definition: release.definitionOf(consumer) });
    await skip(0);
    if (program !== "0.13.0" && program !== "step 1") return;
    const client = await pool.connect();
    try {
      await client.query("begin");
      await consumer.outbox.send(client, jobOf(dateOf(now)));
      await client.query("commit");
    } finally {
      client.release();
    }
  }

  return {
    skip,
    /** Replaces the replicas by one of each program. */
    async deploy(...names: readonly Program[]): Promise<void> {
      for (const { consumer } of replicas) await consumer.close();
      replicas = [];
      for (const name of names) await start(name);
      await run();
    },
    /** Stores the ticks that are due, like a process that is stopped right afterwards. */
    async storeTicks(): Promise<void> {
      const { consumer, definition } = replicas.at(-1)!;
      const store = await consumer.store();
      const schedules = (await openSchedules({ definition, store, ticking: {} }))!;
      await schedules.declare();
      assert.deepEqual((await schedules.store()).routes, ["night"]);
    },
    /** Lets a night pass, and checks that each night so far has committed once. */
    async night(ms = day): Promise<void> {
      await skip(ms);
      await run();
      const nights = Array.from({ length: (now - first) / day + 1 }, (_, n) => dateOf(first + n * day));
      assert.deepEqual(await bookings(), nights);
    },
    left: async () =>
      (await pool.query<{ queue: string }>("select queue, message_id, state from inbox.waiting")).rows,
  };
}

test("each night commits once from a chain to a schedule, back to 0.13.0, and forward again", async (t) => {
  const { deploy, night, skip, storeTicks, left } = await service(t);
  const phases = async (...all: readonly (readonly Program[])[]): Promise<void> => {
    for (const names of all) await deploy(...names).then(() => night());
  };
  await phases(["0.13.0"], ["0.13.0", "step 1"], ["step 1"]);

  // The rollback comes at 02:00, when the tick is stored, and neither it nor the job has run.
  await skip(14 * hour);
  await storeTicks();
  await deploy("0.13.0");
  await night(10 * hour);
  await night();
  assert.equal((await left()).filter(({ queue }) => queue === "shop").length, 1, "the tick still waits");

  await phases(["0.13.0", "step 1"], ["step 1"], ["step 1", "step 2"], ["step 2"]);
  await phases(["step 2", "step 3"], ["step 3"], ["step 3", "step 4"], ["step 4"]);
  assert.deepEqual(await left(), []);
});

test("each night commits once on the way back from the last step, and forward again", async (t) => {
  const { deploy, night, left } = await service(t);
  const forward = ["0.13.0", "step 1", "step 2", "step 3", "step 4"] as const;
  for (const name of [...forward, ...forward.toReversed().slice(1), ...forward.slice(1)]) {
    await deploy(name);
    await night();
  }
  assert.deepEqual(await left(), []);
});
