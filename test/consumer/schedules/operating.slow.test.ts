import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test, type TestContext } from "node:test";
import { doctor, quarantine, type ConsumerDefinition } from "../../../src/index.ts";
import { prometheus } from "../../../src/prometheus.ts";
import { project } from "../../cli/project.ts";
import { chromiumPath, looks, openBrowser, serveConsole } from "../../console/browser.ts";
import { ann as operator, desk } from "../../console/desk.ts";
import { requireOrSkip } from "../../support/require-or-skip.ts";
import { until } from "../../support/wait.ts";
import { ann, define } from "../later.ts";
import { quietly } from "../support.ts";
import { jobs } from "./support.ts";

const yearly = "0 0 1 1 *";
const year = new Date().getUTCFullYear();
const job = { consumer: "shop", route: "job" };

/** A yearly schedule that was declared by a process which has stopped. */
async function declared(t: TestContext, before?: () => unknown) {
  const it = await jobs(t, before);
  const release = (more: Partial<ConsumerDefinition> = {}) => it.at(new Date().toISOString(), yearly, more);
  await (await release().start(quietly)).stop();
  return {
    ...it,
    ...project(t, it.url),
    release,
    /** Lets the ticks of so many years be missed. */
    miss: (years = 1) =>
      it.pool.query("update inbox.schedule set next_at = $1", [`${year + 1 - years}-01-01Z`]),
    schedule: async () => (await it.admin.schedules())[0]!,
    finding: async (stuckAfterMs?: number) =>
      (await doctor(it.store, { stuckAfterMs })).find(({ code }) => code === "schedule-overdue"),
  };
}

test("everything reports the overdue tick of a stopped service, and a start ends the problem", async (t) => {
  const it = await declared(t);
  assert.deepEqual([(await it.schedule()).state, await it.finding()], ["stopped", undefined]);
  await it.miss();
  assert.match((await it.finding())!.problem, /^A tick is overdue: the route "job" of "shop"/);
  assert.match(await it.inbox(3, "status"), /job +shop +0 0 1 1 \* UTC +overdue[^]*A tick is overdue/);
  assert.match(await it.inbox(3, "status --json"), /"schedules":\[\{"consumer":"shop".*"state":"overdue"/);
  assert.match(await prometheus({ store: it.store }).page(), /^inbox_stuck_messages\{.*"shop".*\} 1$/m);
  assert.match((await desk(it).get("/")).text, /A tick is overdue[^]*>Overdue</);

  await it.release().start(quietly);
  await it.booked(1);
  const { state, lastTick, nextAt } = await it.schedule();
  const message = { tenant: "", producer: "schedule", id: `job/${year}-01-01T00:00:00+00:00` };
  assert.deepEqual(lastTick, { at: new Date(`${year}-01-01Z`), state: "applied", message });
  assert.deepEqual(
    [state, nextAt, await it.finding()],
    ["running", new Date(`${year + 1}-01-01Z`), undefined],
  );
  assert.match(await it.inbox(0, "status"), /running.*applied/);
  const { get } = desk(it);
  const [, path] = /href="\/ops\/inbox(\/message[^"]*)"><time/.exec((await get("/")).text)!;
  assert.match((await get(path!.replaceAll("&#38;", "&"))).text, /applied/i);
});

for (const [what, routes] of Object.entries({
  route: { other: { handler() {} } },
  option: { job: { handler() {} } },
}))
  test(`health reports a schedule whose ${what} was removed, and the doctor's command ends it`, async (t) => {
    const it = await declared(t);
    await it.miss();
    const service = await it.closing(define({ ...it.options, routes })).start(quietly);
    const stuck = async () => Object.values((await service.health()).runs).flatMap((run) => run.stuck ?? []);
    const [found] = await until(stuck, ({ length }) => length > 0);
    assert.deepEqual([found!.waitsFor, found!.routes], ["schedule", ["job"]]);

    const command = (await it.finding())!.commands[0]!.replace(/^.*inbox /, "").replace('"..."', "gone");
    assert.match(await it.inbox(2, "schedule end job"), /needs a reason/);
    assert.match(await it.inbox(0, "schedule end job --dry-run"), /will not run.* would be ended/s);
    const module = it.module(
      "shop",
      'defineConsumer({ name: "shop", pool, routes: { other: { handler() {} } } })',
    );
    assert.match(await it.inbox(0, what === "route" ? `${command} --module ${module}` : command), /is ended/);
    assert.match(await it.inbox(0, command), /was ended already/);
    assert.deepEqual([await it.finding(), await it.admin.schedules()], [undefined, []]);
    assert.deepEqual(
      (await it.admin.decisions()).map(({ kind, why }) => [kind, why]),
      [["end-schedule", "gone"]],
    );

    await it.release().runDue({ timeLimitMs: 120_000 });
    assert.deepEqual(
      [await it.bookings(), (await it.schedule()).nextAt],
      [[], new Date(`${year + 1}-01-01Z`)],
    );
  });

test("the last tick says what became of it, and a wait for it is not overdue", async (t) => {
  let trouble = (): unknown => assert.fail("The bank is away.");
  const it = await declared(t, () => trouble());
  const run = () => it.release().runDue({ timeLimitMs: 120_000 });
  const last = async () => (await it.schedule()).lastTick?.state;
  await it.miss();
  await run();
  assert.equal(await last(), "failing");
  await it.miss();
  assert.deepEqual([(await it.schedule()).state, await it.finding(0)], ["catching-up", undefined]);
  await it.miss(0);
  trouble = () => quarantine("no");
  await it.admin.retryNow({ consumer: "shop" }, ann);
  await run();
  assert.equal(await last(), "quarantined");
  await it.retryAll();
  assert.equal(await last(), "waiting");
  await run();
  await it.admin.decideMany("discard", {}, { ...ann, expected: 1 });
  assert.equal(await last(), "discarded");
  await it.admin.purge({ decidedBeforeMs: 0 }, ann);
  await it.pool.query("delete from inbox.message");
  assert.equal(await last(), "discarded");
});

test("a pause, the minute after it, and the time between two calls of runDue are not overdue", async (t) => {
  const it = await declared(t);
  for (const what of ["shop", job]) {
    await it.miss();
    await it.admin.pause(what, ann);
    assert.deepEqual([(await it.schedule()).state, await it.finding(0)], ["paused", undefined]);
    await it.admin.resume(what, ann);
    assert.equal(await it.finding(), undefined);
    await it.pool.query("update inbox.decision set decided_at = decided_at - interval '1 day'");
    assert.ok(await it.finding());
  }
  await it.miss(0);
  await it.release().runDue({ timeLimitMs: 120_000, everyMs: 3_600_000 });
  await it.pool.query("update inbox.schedule set next_at = now() - interval '50 minutes'");
  assert.deepEqual([(await it.schedule()).state, await it.finding()], ["running", undefined]);
  await assert.rejects(it.admin.endSchedule(job, ann), { code: "schedule-in-use" });
  await it.pool.query("update inbox.worker set closed_at = closed_at - interval '3 hours'");
  assert.ok(await it.finding());
});

test("a schedule cannot be ended while any replica declares it", async (t) => {
  const it = await declared(t);
  const old = await it
    .release({ routes: { job: { schedule: yearly, handler() {} }, other: { handler() {} } } })
    .start(quietly);
  await it.closing(define({ ...it.options, routes: { job: { handler() {} } } })).start(quietly);
  assert.match(
    await it.inbox(1, "schedule end job --why x"),
    /remove the option.*inbox pause shop --route job/,
  );
  assert.match(await it.inbox(2, "schedule end jbo --why x"), /These have one: the route "job" of "shop"/);
  assert.deepEqual(await it.admin.decisions(), []);
  await old.stop();
  assert.equal(await it.admin.endSchedule({ route: "job" }, ann), true);
});

test("without its table, the command gives the error that other commands give", async (t) => {
  const it = await declared(t);
  await it.pool.query("drop table inbox.schedule; delete from inbox.migration where version > 74");
  assert.equal(await it.inbox(1, "schedule end job --why x"), await it.inbox(1, "decisions"));
});

test("the console's form fits a phone, and keeps its reason when it is refused", async (t) => {
  if (!requireOrSkip(t, existsSync(chromiumPath), `there is no ${chromiumPath}`)) return;
  const it = await declared(t);
  await it.miss();
  const first = await it.release().start(quietly);
  await it.booked(1);
  await first.stop();
  const page = await (await openBrowser(t)).newPage(looks.phone);
  const fits = async () => assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390);
  await page.goto(await serveConsole(t, { store: it.store, who: () => operator }));
  await fits();
  await page.getByRole("link", { name: "End the schedule of shop / job" }).click();
  const reason = page.getByLabel(/recorded with your name/);
  await reason.fill("the bank does it now");
  const service = await it.release().start(quietly);
  await reason.press("Enter");
  assert.match(await page.getByRole("alert").innerText(), /Nothing was ended.*still declares/);
  assert.equal(await reason.inputValue(), "the bank does it now");
  await fits();
  await service.stop();
  await reason.press("Enter");
  await page.getByRole("heading", { name: /You ended the schedule/ }).waitFor();
  assert.deepEqual(await it.admin.schedules(), []);
});
