import assert from "node:assert/strict";
import test from "node:test";
import { createAdmin, sent } from "../../src/index.ts";
import { message } from "../consumer/support.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, openDestination, startRelay, takeEffects } from "../relay/support.ts";
import { keepLog } from "../support/log.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { TestRoute } from "../support/route.ts";
import { until } from "../support/wait.ts";
import { name, testStore } from "../store/support.ts";

/** Ends the lease once, after the worker has marked its suspect and before it quarantines it. */
const loseLease = `
create function lose_lease() returns trigger language plpgsql as $$
begin
  if nextval('marks') = 1 then
    update slot set lease_token = lease_token - 1, leased_until = now() where leased_until is not null;
  end if;
  return null;
end $$;
create sequence marks;
create trigger lose_lease after update of suspected on worker for each row execute function lose_lease()`;

test("a message keeps its crashes if the lease is lost just before its quarantine", async (t) => {
  const { store, pool, take } = await testStore(t);
  const admin = createAdmin({ store });
  const inbox = new TestRoute({ store, consumer: name.consumer, logger: keepLog().logger, maxCrashes: 2 });
  await inbox.accept(message("poison"));
  await take({ leaseMs: 1 });
  await pool.query(`
    insert into worker (id, queue, lease_until, suspects, suspected)
    select gen_random_uuid(), w.queue, now() - interval '1 minute', array[w.digest], 1 from waiting w, generate_series(1, 2)`);
  await pool.query(loseLease);
  let runs = 0;
  const work = inbox.work(() => void runs++);
  onTestEnd(t, async () => void (await work.stop()));
  await until(async () => (await admin.countWaiting({ consumer: name.consumer })) === 0);
  const { rows } = await pool.query<{ marks: number }>("select last_value::int as marks from marks");
  const codes = (await admin.listQuarantine()).map(({ code }) => code);
  assert.deepEqual([codes, runs, rows[0]!.marks], [["crashed"], 0, 2]);
});

test("an effect keeps its crashes if the lease is lost just before its quarantine", async (t) => {
  const place = await testOutbox(t);
  const { store, pool } = place;
  await openDestination(store);
  await place.commit((client) => place.outbox.send(client, effect("poison")));
  await takeEffects(store, "there", { leaseMs: 1 });
  await pool.query(`
    insert into worker (id, queue, lease_until, suspects, suspected)
    select gen_random_uuid(), '>', now() - interval '1 minute', array[w.digest], 1 from waiting w, generate_series(1, 2)`);
  await pool.query(loseLease);
  let calls = 0;
  await startRelay(t, place, { there: () => (calls++, sent()) }, { maxCrashes: 2 });
  await until(async () => (await pool.query("select from waiting where state = 'ready'")).rowCount === 0);
  const codes = (await createAdmin({ store }).listQuarantine()).map(({ code }) => code);
  assert.deepEqual([codes, calls], [["crashed"], 0]);
  await until(async () => (await pool.query("select from worker where suspects <> '{}'")).rowCount === 0);
});
