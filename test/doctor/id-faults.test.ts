import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { doctor, sql, type Finding, type MessageInput, type Store } from "../../src/index.ts";
import { noteStoppedDuplicates } from "../../src/store/doctor/id-faults.ts";
import { prometheus } from "../../src/prometheus.ts";
import { testInbox } from "../inbox/support.ts";
import { listSource } from "../inbox/waiting/support.ts";
import { testStore } from "../operate/quarantine/support.ts";
import { onTestEnd } from "../support/cleanup.ts";

/** The server of the tests is not safe in a crash. */
const foundIn = async (store: Store): Promise<readonly Finding[]> =>
  (await doctor(store)).filter(({ code }) => code !== "commits-lost");

test("a producer that begins to choose an id for each attempt does harm, and three places say so", async (t) => {
  const { inbox, pool, store, logged } = await testInbox(t);
  const metrics = prometheus();
  onTestEnd(t, () => metrics.stop());
  await pool.query("insert into account (id) values (1)");
  // Each payment is sent twice. From number 300 on, each attempt gets an id of its own.
  const attempts = Array.from({ length: 1_200 }, (_, i): MessageInput => {
    const payment = i >> 1;
    const id = payment < 300 ? `payment-${payment}` : randomUUID();
    return { producer: "payments", id, payload: `{"payment":${payment},"amount":1}` };
  });
  const credit = (): unknown => sql`update account set balance = balance + 1 where id = 1`;
  // One after the other, because lanes may finish the last messages before the first ones.
  for (const part of [attempts.slice(0, 600), attempts.slice(600)])
    await inbox.run(listSource(part), credit).finished;
  const { rows } = await pool.query("select balance::int from account");
  assert.deepEqual(rows, [{ balance: 900 }]);

  assert.equal(logged.filter((line) => line.startsWith("warn")).length, 1, logged.join("\n"));
  assert.match(
    logged.find((line) => line.startsWith("warn"))!,
    /^warn: A producer seems to choose a new id each time it sends a message again: "payments" for "accounting" \(\d+ messages\)\. /,
  );
  const line =
    /^inbox_id_faults_total\{.*inbox_producer_name="payments",inbox_finding="ids-changing"\} (\d+)$/m;
  const counted = Number(line.exec(await metrics.page())?.[1]);
  assert.ok(counted > 250 && counted <= 300, String(counted));
  const findings = await foundIn(store);
  assert.deepEqual(
    findings.map(({ code, about }) => [code, about]),
    [["ids-changing", ['"payments" for "accounting"']]],
  );
  assert.ok(findings[0]!.problem.includes(`(${counted} messages`), findings[0]!.problem);
});

test("duplicates that stop are noticed once, by what was usual in the last week", async (t) => {
  const { pool, store } = await testStore(t);
  // Each has 100 new messages an hour for eight days, and duplicates in the hours of the condition.
  const producers = {
    "always, until 4 hours ago": "ago >= 4",
    "always, until 2 hours ago": "ago >= 2",
    "by day only": "extract(hour from now() - ago * interval '1 hour') between 8 and 17",
    "for a day": "ago between 4 and 28",
    never: "false",
  };
  for (const [producer, condition] of Object.entries(producers)) {
    await pool.query(
      `insert into tally
       select now() - ago * interval '1 hour' - interval '1 minute', 'accounting', $1, outcome, 100
         from generate_series(0, 190) ago, unnest(array['applied', 'duplicate']) outcome
        where outcome = 'applied' or ${condition}`,
      [producer],
    );
  }
  const expected = { consumer: "accounting", producer: "always, until 4 hours ago", messages: 400 };
  assert.deepEqual(await noteStoppedDuplicates(store), [expected]);
  assert.deepEqual(await noteStoppedDuplicates(store), []);
  assert.deepEqual(
    (await foundIn(store)).map(({ code, about }) => [code, about]),
    [["duplicates-stopped", ['"always, until 4 hours ago" for "accounting"']]],
  );
});
