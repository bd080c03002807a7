import type pg from "pg";
import { createRedaction } from "../../../src/operate/redact.ts";
import { withPreviews } from "../../../src/operate/search-waiting.ts";
import { quarantine } from "../../../src/inbox/handler.ts";
import { rejectMessage } from "../../../src/message/reject-message.ts";
import { entrySource } from "../../../src/store/quarantine/entry-source.ts";
import { fateOf } from "../../../src/store/quarantine/fate.ts";
import { eraseMatching } from "../../../src/operate/erase-matching.ts";
import { unnamedEntries } from "../../../src/store/retention/kept-by.ts";
import { findUnread, replaceUnread } from "../../../src/store/quarantine/reread.ts";
import { otherNames, recordFormerName } from "../../../src/store/former-names.ts";
import { inboxConsole } from "../../../src/console.ts";
import { doctor } from "../../../src/doctor/doctor.ts";
import { reconcile } from "../../../src/operate/reconcile/reconcile.ts";
import { sentFile } from "../../../src/operate/reconcile/sent-file.ts";
import { replayFile } from "../../../src/operate/replay/replay-source.ts";
import { planReplay, replay, type ForSource } from "../../../src/replay.ts";
import { compareSuccessor, retire } from "../../../src/operate/replay/retire.ts";
import { rotate } from "../../../src/operate/retention/rotate.ts";
import { claimForm, resultOf, settleForm } from "../../../src/store/confirmations.ts";
import { noteStoppedDuplicates } from "../../../src/store/doctor/id-faults.ts";
import { readKnownProblems, writeKnownProblems } from "../../../src/store/doctor/known-problems.ts";
import { quarantineProblems } from "../../../src/store/doctor/quarantine-problems.ts";
import { countDecided } from "../../../src/store/quarantine/decision.ts";
import { openGroups } from "../../../src/store/quarantine/open-groups.ts";
import { countByRoute, selectedIds } from "../../../src/store/quarantine/selection.ts";
import {
  correctedBy,
  endHistorySources,
  listReplays,
  noteReplay,
  startReplay,
} from "../../../src/store/replay/runs.ts";
import { giveTask, takeTask } from "../../../src/store/retention/task-lease.ts";
import { measureLedger } from "../../../src/store/retention/measure-ledger.ts";
import { loadBookmark } from "../../../src/store/sources/bookmark.ts";
import {
  listUnavailable,
  reportUnavailable,
  withdrawUnavailable,
} from "../../../src/store/sources/unavailable.ts";
import { othersWork, reportBacklog, withdrawBacklog } from "../../../src/store/sources/backlog.ts";
import { reportProgress, leaveSource } from "../../../src/store/sources/progress.ts";
import { endSource } from "../../../src/store/sources/retire-source.ts";
import { activityHistory, addToTally, recentActivity } from "../../../src/store/tally.ts";
import { forgetHeld, recordUncounted, thinBusy } from "../../../src/store/queue/attempts.ts";
import { nextWaiting } from "../../../src/store/queue/next-waiting.ts";
import { reportRoutes } from "../../../src/store/queue/route-names.ts";
import { failingRoutes } from "../../../src/store/queue/failing-routes.ts";
import { lastAppliedMs } from "../../../src/store/workers/last-applied.ts";
import { addToTallies } from "../../../src/store/route-tally.ts";
import { routeStatus } from "../../../src/store/queue/route-status.ts";
import { countBehind } from "../../../src/store/queue/count-behind.ts";
import { cleanupOf, fastPace } from "../../operate/retention/cleanup-case.ts";
import { keepLog } from "../../support/log.ts";
import { randomWorker } from "../support.ts";
import { lines, pay, payment, work, type Operations } from "./message-operations.ts";
import { explainKey } from "../../../src/operate/explain-key.ts";
import { messageWithDigest } from "../../../src/store/explain/messages-of-effect.ts";
import { defineConsumer } from "../../../src/index.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import type { Place } from "./place.ts";

const ann = { by: "ann", why: "a test" };
const shop = { tenant: "", producer: "shop" };
const handler = async (): Promise<void> => undefined;

/** Declares a consumer on the pool of the place's store, for a replay of its route. */
function routeOf({ t, store }: Place, name: string) {
  const routes = { events: { format: lines, handler: pay } };
  const { logger } = keepLog();
  const consumer = defineConsumer({
    name,
    pool: store.driver.pool as pg.Pool,
    schema: store.schema,
    logger,
    routes,
  });
  onTestEnd(t, () => consumer.close());
  return { consumer, route: "events" as const };
}

/** What people see and decide, and what is deleted, after the operations on messages. */
export const peopleOperations: Operations = {
  "list what waits": async ({ admin, store }) => [
    (await admin.listWaiting({ consumer: "accounting" }))
      .map((row) => `${row.messageId} ${row.state}`)
      .sort(),
    (await nextWaiting(store, { destination: "mail" }, 5)).map((row) => row.messageId).sort(),
    await countBehind(store, (await admin.listQuarantine({ messageId: "rejected" }))[0]!.id, 10),
  ],
  "search what waits": async ({ admin, store }) => {
    const { rows } = await admin.searchWaiting({ since: new Date(0) });
    const again = await withPreviews({ store, redaction: createRedaction({}) }, rows);
    const byText = await admin.searchWaiting({ text: rows[0]!.messageId });
    return [rows.length > 0, again.length === rows.length, byText.rows.length > 0];
  },
  "run what waits now": async ({ admin }) => admin.retryNow({ destination: "mail" }),
  "list quarantine": async ({ admin, store }) => [
    (await admin.listQuarantine({ consumer: "accounting" }))
      .map((row) => [row.messageId, row.code, row.attempts])
      .sort(),
    (await admin.groupQuarantine()).map((row) => [row.code, row.count]).sort(),
    (await openGroups(store, { limit: 9, most: 9 })).map((row) => [row.code, row.count]).sort(),
    (await quarantineProblems(store)).length,
    await admin.countQuarantine({}, "retry"),
    (await selectedIds(store, {}, { kind: "discard", most: 9 })).length,
  ],
  "send a form twice": async ({ store }) => {
    const form = "0f3a5c7e-9b1d-4f4a-8c6e-0a2b4c6d8e0f";
    const claims = [await claimForm(store, form), await claimForm(store, form)];
    await settleForm(store, form, '"/problems"');
    const found = await resultOf(store, form);
    await settleForm(store, form, undefined);
    return [claims, found];
  },
  "find routes": async ({ admin, store }) => {
    const [consumer, route] = ["accounting", "payments"];
    await reportRoutes(store, consumer, [{ source: "process", route }]);
    const refusals = { messages: 5, agoMs: 1, latestMs: [1, 2, 3, 4, 5] };
    const routes = [{ source: "process", outcome: "refused too-large", ...refusals }] as const;
    for (let i = 0; i < 2; i++) await addToTallies(store, consumer, { counts: [], routes });
    return [
      (await admin.routes()).map((row) => [row.refused, row.refusing]),
      await failingRoutes(store, consumer),
      await lastAppliedMs(store, consumer, "unknown"),
      (await admin.routes()).map((row) => row.quarantined),
      (await routeStatus(store, { most: 9 })).map((row) => row.quarantined),
      (await nextWaiting(store, { consumer, route }, 5)).length,
      (await admin.listWaiting({ route })).length,
      (await admin.listQuarantine({ route })).length,
      (await admin.groupQuarantine({ route })).length,
      [...(await countByRoute(store, { route }, { kind: "discard" }))],
      (await admin.decideMany("discard", { route: "refunds" }, { ...ann, expected: 0 })).done,
    ];
  },
  "retry an entry": async ({ admin, inbox }) => {
    const [entry] = await admin.listQuarantine({ messageId: "rejected" });
    const shown = await admin.show(entry!.id);
    await admin.decide("retry", entry!.id, ann);
    return [shown?.code, await work({ inbox })];
  },
  "repair an entry": async ({ admin, inbox }) => {
    const [entry] = await admin.listQuarantine({ messageId: "rejected" });
    const repaired = { payload: '{"id":"rejected","n":1}' };
    await admin.previewRepair(entry!.id, repaired);
    await admin.repair(entry!.id, repaired, ann);
    return [
      await work({ inbox }),
      (await inbox.process(payment("rejected", { fails: "always", key: "b" }), pay)).outcome,
    ];
  },
  "take a repaired id back": async ({ admin, inboxWith }) => {
    const inbox = inboxWith({ consumer: "repairers" });
    const reject = () => quarantine("not yet");
    await inbox.process(payment("first"), reject);
    for (const [id, handler] of [
      ["second", reject],
      ["first", () => undefined],
    ] as const) {
      const [entry] = await admin.listQuarantine({ consumer: "repairers", status: "open" });
      await admin.repair(entry!.id, { id }, ann);
      await inbox.work(handler, { untilDrained: true }).finished;
    }
    return admin.countQuarantine({ consumer: "repairers", status: "open" });
  },
  "read malformed deliveries again": async ({ admin, store, inboxWith }) => {
    const inbox = inboxWith({ consumer: "readers" });
    for (const isEmpty of [true, false]) {
      await inbox.process(rejectMessage({ code: "malformed", text: "no", bytes: null }), pay);
      const [entry] = await admin.listQuarantine({ consumer: "readers" });
      await entrySource(store, entry!.id);
      await admin.decide("retry", entry!.id, ann);
      const [unread] = await findUnread(store, "readers", "0");
      await replaceUnread(store, { id: unread!.id, digests: [], isEmpty }, async () => true);
    }
    const entries = await admin.listQuarantine({ consumer: "readers", status: "all" });
    return Promise.all(entries.map(async ({ id }) => (await fateOf(store, id))?.is));
  },
  "decide about many entries": async ({ admin, store, inbox }) => {
    const expected = await admin.countQuarantine({}, "discard");
    const { matched, done, skipped } = await admin.decideMany("discard", {}, { ...ann, expected });
    const kinds = (await admin.decisions()).map(({ kind }) => kind);
    return [matched, done, skipped, kinds, await countDecided(store), await work({ inbox })];
  },
  explain: async ({ admin, store }) => {
    const found = [];
    for (const id of ["rejected", "sent", "later", "nothing", "i/0/5"])
      found.push(...(await admin.explain({ id })));
    const { lines } = await explainKey(store, { key: "k", limit: 10 });
    const named = await messageWithDigest(store, found[0]?.digest ?? "0".repeat(32));
    return [found.map(({ id, state }) => [id, state]), lines.length, named?.id];
  },
  find: async ({ admin }) => (await admin.find("rejected")).length,
  status: async ({ admin }) =>
    (await admin.status()).map(({ consumer, destination, ready, scheduled, behind, quarantined }) => [
      ...[consumer, destination, ready, scheduled, behind, quarantined],
    ]),
  console: async ({ store }) => {
    const who = (): { readonly name: string; readonly may: "decide" } => ({ name: "ann", may: "decide" });
    const answer = inboxConsole({ store, who, logger: keepLog().logger });
    const pages = [
      "",
      "problems",
      "entries",
      "entries?id=1",
      "consumer?consumer=accounting",
      "waiting",
      "retention",
      "decisions",
      "search?text=rejected",
      "message?consumer=accounting&producer=shop&id=1",
    ];
    const statuses = [];
    for (const page of pages)
      statuses.push([page, (await answer(new Request(`http://localhost/${page}`))).status]);
    return statuses;
  },
  "hold a lane": async ({ store, admin }) => {
    const digest = randomWorker();
    const message = {
      ...shop,
      id: "held",
      digest,
      fingerprint: { digest, mode: "b" },
      sentAt: undefined,
    } as const;
    await recordUncounted(
      store,
      { consumer: "held", handlerVersion: "" },
      { ...message, code: "handler-failed", error: "no", withinMs: 3_600_000 },
    );
    const count = async (): Promise<number> =>
      (await admin.stuck({ afterMs: 0 })).filter(({ consumer }) => consumer === "held").length;
    await thinBusy(store, "held", digest);
    const before = await count();
    await forgetHeld(store, "held", digest);
    return [before, await count()];
  },
  // placement.slow.test.ts has the findings about Citus.
  doctor: async ({ store }) =>
    (await doctor(store)).flatMap(({ code }) => (code.startsWith("citus") ? [] : code)).sort(),
  "remember problems": async ({ store }) => {
    await noteStoppedDuplicates(store);
    const lease = await takeTask(store, "alerts", randomWorker(), { leaseMs: 60_000, notWithinMs: 0 });
    await writeKnownProblems(store, lease!, { late: { since: 1, seenAt: 2, told: true } });
    await giveTask(store, lease!, { finished: false });
    return (await readKnownProblems(store)).problems;
  },
  reconcile: async ({ store, file }) => {
    const sent = sentFile(file([{ id: "1" }, { id: "never" }]), { producer: "shop" });
    const until = new Date(Date.now() + 60_000);
    return (await reconcile({ store, consumer: "accounting", sent, until, marginMs: 0 })).differences;
  },
  replay: async (place) => {
    const from = place.file([
      { id: "1", n: 1 },
      { id: "2", n: 1 },
    ]);
    const given = {
      ...routeOf(place, "accounting"),
      source: (route: ForSource) => replayFile({ ...route, from }),
      allowDoubts: true,
    };
    const policy = { kind: "rebuild", of: "accounting", consumer: "view" } as const;
    await planReplay({ ...given, policy });
    await replay({ ...given, policy: { ...policy, consumer: "twice" }, handler, ...ann }).finished;
    await planReplay({ ...given, policy: { ...policy, consumer: "twice" } });
    return (await replay({ ...given, policy, handler, ...ann }).finished).counts.applied;
  },
  "replay what is stored": async (place) => {
    await place.inboxWith({ consumer: "archive" }).accept(payment("1"));
    const given = { ...routeOf(place, "archive"), source: { stored: "archive" } };
    const policy = { kind: "rebuild", of: "archive", consumer: "copy" } as const;
    return (await replay({ ...given, policy, handler, ...ann }).finished).counts.applied;
  },
  "take a message that a replay has marked": async ({ inboxWith }) => {
    const inbox = inboxWith({ consumer: "marked" });
    await inbox.accept({ ...payment("1"), headers: { "inbox-needs-decision": "marked" } });
    let calls = 0;
    await inbox.work(() => void calls++, { untilDrained: true }).finished;
    return calls;
  },
  "resume a replay": async ({ store }) => {
    const start = {
      policy: "rebuild",
      consumer: "third",
      of: undefined,
      source: "s",
      effects: "drop",
      handlerVersion: "",
      rate: undefined,
    } as const;
    const first = await startReplay(store, { ...start, ...ann });
    await noteReplay(store, first.id, { applied: 1 });
    const second = await startReplay(store, { ...start, ...ann });
    const listed = await listReplays(store, { consumer: "third" });
    await endHistorySources(store, "third");
    return [
      await correctedBy(store, "third"),
      first.resumes,
      second.resumes === first.id,
      listed.length,
      await loadBookmark(store, "third", "s"),
    ];
  },
  "retire a consumer": async ({ store }) => {
    const names = { consumer: "accounting", successor: "view" };
    const { missing } = await compareSuccessor(store, names);
    await retire(store, { ...names, ...ann, allowMissing: missing });
    return missing;
  },
  "rename a consumer": async ({ store, inboxWith }) => {
    await recordFormerName(store, "billing", "accounting");
    await otherNames(store, "billing");
    const refund = { destination: "bank", id: "refund", payload: "{}" };
    const billing = inboxWith({ consumer: "billing" });
    return (await billing.process(payment("1"), (_, { outbox }) => void outbox.send(refund))).outcome;
  },
  "report progress": async ({ store, admin }) => {
    const reader = { consumer: "stock", source: "s", workerId: randomWorker() };
    await reportProgress(store, reader, { behindMs: 10, everyMs: 1_000, keptMs: 5_000 });
    await reportProgress(store, reader, { behindMs: 0, everyMs: 1_000 });
    const standing = [{ name: "", messages: 3, forMs: 90_000 }];
    for (let i = 0; i < 2; i++)
      await reportBacklog(store, reader, {
        standing,
        waiting: [],
        isSettling: false,
        isHeldUp: false,
        everyMs: 15_000,
      });
    await admin.stuck();
    await othersWork(store, reader);
    await withdrawBacklog(store, reader);
    await reportUnavailable(store, { ...reader, route: "r", isRefused: true, error: "No queue." });
    await listUnavailable(store);
    await withdrawUnavailable(store, { ...reader, route: "r" });
    await leaveSource(store, reader);
    const ended = await endSource(store, "stock", "s");
    await reportProgress(store, { ...reader, source: "" }, { behindMs: 0, everyMs: 1_000 });
    await leaveSource(store, { ...reader, source: "" });
    await admin.retireSource("stock", "", ann);
    return ended;
  },
  "count what happens": async ({ store }) => {
    for (let i = 0; i < 2; i++)
      await addToTally(store, "counted", [{ producer: "p", outcome: "applied", messages: 5 }]);
    await activityHistory(store, { steps: 72, stepMinutes: 5 });
    return (await recentActivity(store)).find(({ consumer }) => consumer === "counted")?.applied;
  },
  "erase messages": async ({ admin, store, pool, inboxWith }) => {
    const inbox = inboxWith({ consumer: "people" });
    await inbox.accept(payment("waits"));
    await inbox.process(payment("rejected", { fails: "always" }), pay);
    const erased = [await admin.erase("accounting", { ...shop, id: "rejected" }, ann)];
    for (const id of ["waits", "rejected"])
      erased.push(await admin.erase("people", { ...shop, id }, ann, { discard: true }));
    await inbox.process(payment("found", { fails: "always" }), pay);
    await pool.query("update waiting set last_error = 'Jane has no account' where message_id = 'found'");
    const many = [];
    for (const text of ["jane", "found"]) {
      const options = { atMost: 9, discard: true };
      many.push(await eraseMatching(store, { consumer: "people", search: { text }, options }, ann));
    }
    return [
      erased,
      many.map(({ matched }) => matched),
      await admin
        .erase("people", { ...shop, id: "waits" }, ann, { effects: [{ destination: "mail", id: "unknown" }] })
        .catch((error: Error) => error.message),
      await admin.keptBy({ ...shop, id: "1" }),
      (await unnamedEntries(store, "people")).length,
    ];
  },
  "set windows": async ({ admin }) => {
    await admin.setWindow({ consumer: "accounting" }, 1_000, ann);
    await admin.setWindow("effects", 1_000, ann);
    return [
      (await admin.countOlder({ consumer: "accounting" }, 0)) > 5,
      (await admin.countOlder("effects", 0)) > 5,
    ];
  },
  "delete old ids": async ({ store, pool, column, admin }) => {
    await pool.query("delete from source");
    await pool.query("delete from retention where consumer not in ('accounting', '>')");
    await pool.query(
      `insert into source (consumer, source, since, caught_up_at, advanced_at, every_ms)
       values ('accounting', '', now() - interval '9 days', now(), now(), 600000)`,
    );
    await pool.query(
      "update message set processed_at = now() - interval '1 hour' where processed_at is not null",
    );
    await pool.query("update effect set requested_at = now() - interval '1 hour'");
    await pool.query("update attempt set at = now() - interval '1 hour'");
    const cleaned = await cleanupOf(store, fastPace).once();
    const left = await column(
      "select count(*)::int from message where processed_at is not null and consumer = 'accounting'",
    );
    return [
      cleaned.map(({ ended, deleted }) => [ended, deleted]),
      left,
      (await admin.retention()).windows.length,
    ];
  },
  purge: async ({ admin }) => [
    await admin.countPurgeable({ decidedBeforeMs: 0 }),
    await admin.purge({ decidedBeforeMs: 0 }, ann),
  ],
  "rotate the ledger": async ({ store, inboxWith, pool, column }) => {
    await pool.query("delete from message where consumer <> 'accounting'");
    const inbox = inboxWith({});
    const answers: unknown[] = [
      (await inbox.process(payment("new"), pay)).outcome,
      await measureLedger(store),
    ];
    await inbox.accept(payment("stays"));
    answers.push((await rotate(store, fastPace)).ended, (await inbox.process(payment("new"), pay)).outcome);
    answers.push((await inboxWith({ isolation: "serializable" }).process(payment("new"), pay)).outcome);
    const old = { ...payment("old"), time: new Date("2020-01-01") };
    answers.push((await inboxWith({ isolation: "serializable" }).process(old, pay)).outcome);
    answers.push((await inbox.process(payment("new", { fails: "always" }), pay)).outcome);
    await pool.query("update retention_guard set closed_at = now() - interval '25 hours'");
    await pool.query("update source set advanced_at = now(), caught_up_at = now()");
    await pool.query("update retention set window_ms = 3600000");
    answers.push((await rotate(store, fastPace)).ended);
    return [answers, await column("select count(*)::int from ledger")];
  },
  "use the inbox after a rotation": async ({ inboxWith, pool }) => {
    const inbox = inboxWith({ consumer: "after" });
    await pool.query(
      "insert into parked_key (queue, tenant, message_key, slot, due_at) select 'after', '', i, 0, now() from generate_series(1, 500) i",
    );
    await inbox.accept(payment("a"));
    const applied = await inbox.process(payment("b"), pay);
    const again = await inbox.process(payment("b"), pay);
    const conflict = await inbox.process(payment("b", { n: 3 }), pay);
    return [applied.outcome, again.outcome, conflict.outcome, await work({ inbox })];
  },
  balance: ({ column }) => column("select balance::text from account"),
};
