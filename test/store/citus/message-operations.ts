import { z } from "zod";
import { ndjson } from "../../../src/brokers/files/ndjson.ts";
import { PermanentError } from "../../../src/errors.ts";
import type { MessageHandler } from "../../../src/inbox/handler.ts";
import { byType } from "../../../src/inbox/handlers/by-type.ts";
import { idempotent, versions } from "../../../src/inbox/protection.ts";
import { json } from "../../../src/message/formats/json.ts";
import { createMessage } from "../../../src/message/create-message.ts";
import { withFormerIdentity } from "../../../src/message/former-identity.ts";
import type { MessageInput } from "../../../src/message/message.ts";
import { effectIdOf, effectResults } from "../../../src/operate/effect-results.ts";
import { testOutbox } from "../../support/outbox.ts";
import { refused, sent } from "../../../src/relay/answer.ts";
import type { Effect } from "../../../src/relay/effect.ts";
import { tryDestinationNow } from "../../../src/store/workers/report.ts";
import { acceptRecords } from "../../../src/store/logs/accept-records.ts";
import { transaction } from "../../../src/store/connection.ts";
import { raiseSequences } from "../../../src/store/raise-sequences.ts";
import { reportUse } from "../../../src/store/retention/report-use.ts";
import { countRecovered, ledgerAge } from "../../../src/store/ledger-figures.ts";
import { lockWaits, tableLocks } from "../../../src/store/locks.ts";
import { loadUsualIds, saveUsualIds } from "../../../src/store/sources/usual-ids.ts";
import { LogNotes } from "../../../src/store/logs/settled-records.ts";
import { markEnd, takeLog } from "../../../src/store/logs/take-log.ts";
import { ping } from "../../../src/store/ping.ts";
import { probeWrite } from "../../../src/store/probe-write.ts";
import { destinationQueue } from "../../../src/store/queue/queue-name.ts";
import { acceptHoldingKeys } from "../../../src/store/queue/accept.ts";
import { readBacklogs } from "../../../src/store/queue/backlog.ts";
import { dueSources } from "../../../src/store/queue/due-sources.ts";
import { lookAround } from "../../../src/store/queue/look-around.ts";
import { openSlots, renew } from "../../../src/store/queue/slots.ts";
import { take } from "../../../src/store/queue/take.ts";
import { putOffMessage } from "../../../src/store/queue/put-off.ts";
import { quarantineMessage } from "../../../src/store/quarantine/quarantine-message.ts";
import { noteRunning } from "../../../src/store/workers/running.ts";
import { clearSuspects, findSuspects, markSuspects } from "../../../src/store/workers/suspects.ts";
import { openDestination, takeEffects, startRelay } from "../../relay/support.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { entryOf, failed, name, randomWorker, stored } from "../support.ts";
import type { Place } from "./place.ts";
import { TestRoute } from "../../support/route.ts";

export type Operations = Readonly<Record<string, (place: Place) => Promise<unknown>>>;

interface Payment {
  readonly id: string;
  /** How much. 7 also requests an effect, 8 one that is sent later, 9 one with a known id, and 20 requests 20 effects. */
  readonly n: number;
  readonly fails?: "always" | "now";
}

export const payment = (
  id: string,
  { key, ...body }: Partial<Payment> & { readonly key?: string } = {},
): MessageInput => ({ producer: "shop", id, key, payload: JSON.stringify({ id, n: 1, ...body }) });

export const pay: MessageHandler = async (message, { tx, outbox }) => {
  const { id, n, fails } = message.json() as Payment;
  if (fails === "always") throw new PermanentError("no account 17");
  if (fails === "now") throw new Error("not now");
  await tx.query("update account set balance = balance + $1 where id = 1", [n]);
  if (n === 7) outbox.send({ destination: "mail", json: { id } });
  if (n === 9) outbox.send({ destination: "mail", json: "other", id: "own-6" });
  if (n === 8) outbox.send({ destination: "mail", json: { id }, id: `own-${id}`, delayMs: 1 });
  for (let i = 0; n === 20 && i < n; i++) outbox.send({ destination: "bulk", json: { id, i } });
};

export const lines = json({ producer: "shop", idPath: "/id", keyPath: "/key" });

const outcomes = (all: readonly { readonly outcome: string }[]): readonly string[] =>
  all.map((one) => one.outcome);

/** Works until nothing is left, and resolves with what became of the messages. */
export const work = async ({ inbox }: Pick<Place, "inbox">): Promise<unknown> => {
  const { outcomes } = await inbox.work(pay, { untilDrained: true }).finished;
  return Object.entries(outcomes).filter(([, count]) => count > 0);
};

/** What consumers and relays do, in an order in which each operation finds something to do. */
export const messageOperations: Operations = {
  "apply a message": async ({ inbox }) => [
    (await inbox.process(payment("1"), pay)).outcome,
    (await inbox.process(payment("1"), pay)).outcome,
    (await inbox.process(payment("1", { n: 2 }), pay)).outcome,
    (await inbox.process(payment("1", { n: 2 }), pay)).outcome,
  ],
  "find a former identity": async ({ inbox }) =>
    (await inbox.accept(withFormerIdentity(createMessage({ ...payment("1"), id: "one" }), { id: "1" })))
      .outcome,
  "apply a batch": async ({ inboxWith }) =>
    outcomes(
      await inboxWith({ transactions: "shared", lanes: 1 }).processBatch(
        ["1", "2", "3", "4"].map((id) => payment(id)),
        pay,
      ),
    ),
  "take back a claim": async ({ store }) => {
    const { logger } = keepLog();
    const inbox = new TestRoute({
      store,
      consumer: "strict",
      lanes: 1,
      validate: z.object({ n: z.number() }),
      logger,
    });
    const given = [payment("1"), { ...payment("2"), payload: "5" }, payment("3")];
    return outcomes(await inbox.processBatch(given, pay));
  },
  "ignore a stored message": async ({ store }) => {
    const inbox = new TestRoute({ store, consumer: "ignoring", logger: keepLog().logger });
    await inbox.accept({ ...payment("1"), type: "viewed" });
    const handler = byType({ paid: pay }, { others: "ignore" });
    return (await inbox.work(handler, { untilDrained: true }).finished).outcomes.applied;
  },
  "fail and reject messages": async ({ inbox }) => [
    (await inbox.process(payment("rejected", { fails: "always", key: "b" }), pay)).outcome,
    (await inbox.process(payment("behind", { key: "b" }), pay)).outcome,
    (await inbox.process(payment("failed", { fails: "now" }), pay)).outcome,
  ],
  "apply a message under a strict isolation level": async ({ inboxWith }) =>
    (await inboxWith({ isolation: "serializable" }).process(payment("serial"), pay)).outcome,
  "request effects": async ({ inbox }) =>
    outcomes(await inbox.processBatch([payment("5", { n: 7 }), payment("6", { n: 8 })], pay)).concat(
      (await inbox.process(payment("conflict", { n: 9 }), pay)).outcome,
    ),
  "store messages": async ({ inbox, inTransaction }) => [
    outcomes(await inbox.accept([payment("7", { key: "k" }), payment("7", { key: "k" })])),
    (await inbox.accept(payment("8", { fails: "now", key: "k" }))).outcome,
    (await inbox.accept(payment("9", { key: "k" }))).outcome,
    (await inTransaction((tx) => inbox.acceptInTransaction(tx, payment("10")))).outcome,
  ],
  "apply a message in a transaction of the caller": ({ inbox, inTransaction }) =>
    inTransaction(
      async (tx) => (await inbox.processInTransaction(tx, payment("11"), async () => undefined)).outcome,
    ),
  "store a message that holds its key": async ({ store }) => {
    const message = { ...stored("in order"), key: "k" };
    return (await acceptHoldingKeys(store, { ...name, consumer: "ordered" }, 1_000, [message])).length;
  },
  "work on stored messages": work,
  "run a source": async ({ inboxWith, file }) => {
    const records = ["12", "13", "14"].map((id) => ({
      id,
      n: 1,
      key: "r",
      ...(id === "13" && { fails: "now" }),
    }));
    const inbox = inboxWith({ retry: { delayMs: 1, maxAttempts: 2 }, retention: "10d" });
    return (await inbox.run(ndjson({ from: file(records), identity: lines }), pay).finished).outcomes;
  },
  "apply versions": async ({ inboxWith }) => {
    const version = versions({ entity: () => "e", version: (one) => (one.json() as Payment).n });
    const inbox = inboxWith({ consumer: "stock", protect: version });
    return [
      (await inbox.process(payment("v2", { n: 2 }), pay)).outcome,
      (await inbox.process(payment("v1", { n: 1 }), pay)).outcome,
      (await inbox.process(payment("v3", { n: 3, fails: "now" }), pay)).outcome,
    ];
  },
  "run without ids": async ({ inboxWith, file }) => {
    const records = ["1", "2", "3"].map((id) => ({
      id,
      n: 1,
      key: "r",
      ...(id === "1" && { fails: "always" }),
    }));
    const inbox = inboxWith({ consumer: "cache", protect: idempotent(), lanes: 1, maxBatch: 1 });
    return (await inbox.run(ndjson({ from: file(records), identity: lines }), pay).finished).outcomes;
  },
  "keep results": async ({ inboxWith }) => {
    const inbox = inboxWith({ consumer: "answers", keepResults: true });
    const answer = () => ({ paid: 5 });
    return [await inbox.process(payment("1"), answer), await inbox.process(payment("1"), answer)].map(
      ({ outcome, result }) => [outcome, result],
    );
  },
  "keep responses": async ({ inboxWith }) => {
    const { answers } = inboxWith({ consumer: "receiver" }).open(pay).engine;
    const identity = { tenant: "", producer: "shop", id: "1" };
    const response = { request: "", status: 201, headers: {}, body: Buffer.from("ok") };
    const waits = await answers.waits(createMessage({ ...identity, payload: "{}" }), "http:github");
    return [
      (await answers.keepNow(identity, response)).status,
      (await answers.find(identity))?.status,
      waits,
    ];
  },
  "request effects in a transaction of the caller": ({ store, inTransaction }) =>
    inTransaction(async (tx) => {
      const outbox = testOutbox({ store, producer: "orders" });
      const send = async (id: string, more: object = {}): Promise<boolean> =>
        (await outbox.send(tx, { id, destination: "mail", json: { id }, ...more })).fresh;
      return [
        await send("sent"),
        await send("sent"),
        await send("refused", { key: "x" }),
        await send("after", { key: "x" }),
        await send("later", { delayMs: 3_600_000 }),
      ];
    }),
  "refuse an effect with another payload": ({ store, inTransaction }) =>
    inTransaction((tx) =>
      testOutbox({ store, producer: "orders" }).send(tx, {
        id: "sent",
        destination: "mail",
        json: "other",
      }),
    ).catch((error: { readonly code: string }) => error.code),
  "send effects": async ({ t, store, admin }) => {
    const arrived: string[] = [];
    const deliver = async ({ id }: { readonly id: string }) => {
      if (id === "refused") return refused("no such address");
      arrived.push(id);
      return sent();
    };
    const relays = [];
    for (const producer of ["orders", "accounting"])
      relays.push(await startRelay(t, { store }, { mail: deliver, bulk: deliver }, { producer }));
    const done = async (): Promise<readonly number[]> => [
      arrived.length,
      await admin.countWaiting({ destination: "mail", state: "behind" }),
    ];
    await until(done, ([count, behind]) => count === 3 && behind === 1);
    for (const relay of relays) await relay.stop();
    return arrived.sort();
  },
  "send two effects with one id, and try their destination now": async ({ t, store, inTransaction }) => {
    for (const producer of ["orders", "subscriptions"])
      await inTransaction((tx) =>
        testOutbox({ store, producer }).send(tx, { id: "1", destination: "charges", json: 1 }),
      );
    const shares: Record<string, boolean | undefined> = {};
    const deliver = async ({ producer, sharesId }: Effect) => {
      shares[producer] = sharesId;
      return sent();
    };
    for (const producer of ["orders", "subscriptions"]) {
      const relay = await startRelay(
        t,
        { store },
        { charges: { sendsIdAsKey: true, deliver } },
        { producer },
      );
      await until(() => tryDestinationNow(store, "charges", { by: "ann", why: "it is back" }));
      await relay.start({ untilDrained: true });
    }
    return Object.values(shares).sort();
  },
  "send an effect that a dead relay had in hand": async ({ t, store, inTransaction }) => {
    const effect = { id: "1", destination: "orphans", json: 1, lifetimeMs: 3_600_000 };
    await inTransaction((tx) => testOutbox({ store, producer: "orders" }).send(tx, effect));
    await openDestination(store, "orphans");
    await takeEffects(store, "orphans", { leaseMs: 1 });
    const [suspect] = await until(
      () => takeEffects(store, "orphans", { leaseMs: 1 }),
      (taken) => taken.length === 1,
    );
    const relay = await startRelay(t, { store }, { orphans: () => sent() });
    await relay.start({ untilDrained: true });
    return [suspect!.mayHaveArrived, suspect!.expiresAt !== undefined];
  },
  "unpack effects, one of them under a known id": async ({ store, inbox, inTransaction, admin }) => {
    const id = effectIdOf("accounting", { producer: "shop", id: "bulk" }, 3);
    const outbox = testOutbox({ store, producer: "accounting" });
    await inTransaction((tx) => outbox.send(tx, { id, destination: "bulk", json: "by hand" }));
    return [
      (await inbox.process(payment("bulk", { n: 20 }), pay)).outcome,
      await admin.countWaiting({ destination: "bulk" }),
      (await admin.listWaiting({ destination: "bulk" })).length,
      await admin.countQuarantine({ destination: "bulk" }),
    ];
  },
  "read the results of effects": async ({ store }) => {
    const named = ["sent", "refused", "later"].map((id) => ({ destination: "mail", producer: "orders", id }));
    return (await effectResults(store, named)).map(({ outcome }) => outcome);
  },
  "renew a lease": async ({ store }) => {
    const queue = destinationQueue("bulk");
    await openSlots(store, [queue]);
    const sizes = { leaseMs: 60_000, maxSlots: 1, maxMessages: 1, maxBytes: 1_000, done: [] };
    const { messages } = await take(store, queue, { workerId: randomWorker(), ...sizes });
    const leases = messages.map(({ lease }) => lease);
    const renewed = await renew(store, queue, leases, 60_000);
    await take(store, queue, { workerId: randomWorker(), ...sizes, maxMessages: 0, done: renewed });
    return renewed.length;
  },
  "follow a clock that went back": async ({ pool, inbox, column }) => {
    await inbox.accept(payment("clock", { fails: "now", key: "clock" }));
    await work({ inbox });
    await pool.query(
      "update slot set taken_at = now() + interval '1 hour', leased_until = now() + interval '1 hour 10 ms' where slot = 0",
    );
    await inbox.accept(payment("clock-2"));
    return [
      await work({ inbox }),
      await column(
        "select count(*)::int from slot where taken_at > now() + interval '1 minute' and queue = 'accounting'",
      ),
    ];
  },
  "put off a known message": async ({ store }) => {
    const message = stored("known");
    const request = failed(message, { delayAfter: () => 1 });
    return [await putOffMessage(store, name, request), await putOffMessage(store, name, request)].map(
      ({ kind }) => kind,
    );
  },
  "quarantine a message whose copy waits": ({ store }) =>
    quarantineMessage(store, name, entryOf(stored("known"))),
  "follow a log": async ({ store }) => {
    const log = "kafka:a/0";
    const ask = { cluster: "c", incarnation: "i", part: "0", begin: 5n, accept: [] };
    const taken = await takeLog(store, "logs", log, ask);
    if (taken.kind !== "taken") return taken.kind;
    const logs = { ...name, consumer: "logs" };
    const position = { ...taken.position, record: { offset: 5n, previous: 4n } };
    const accepted = await acceptRecords(store, logs, 1_000, [{ message: stored("r5"), position }]);
    const lockTimeouts = { claimLockTimeoutMs: 1_000, workLockTimeoutMs: undefined };
    const tx = await store.begin(logs, {
      isolation: "read committed",
      connectTimeoutMs: 10_000,
      ...lockTimeouts,
    });
    await tx.followLogs([taken.position]);
    await tx.storeRecordsBehind([stored("r6", { key: "k" })]);
    await tx.moveLogs([{ ...taken.position, offset: 6n }]);
    await tx.commit();
    const notes = new LogNotes(store, "logs");
    const { history } = await notes.known([log], new Map([["new", 7n]]));
    return [
      accepted,
      (await notes.note([{ log, offset: 5n, digest: "d", history }])).behind,
      (await markEnd(store, "logs", taken.position, "0", 3n)).accept,
      ...[...(await notes.known([log, "new"])).notes.values()].map(({ offset }) => String(offset)),
    ];
  },
  "notice moved tables": async ({ store, pool }) => {
    const use = { retentionMs: Infinity, fromQueue: true };
    await reportUse(store, "moved", use);
    await pool.query("update source set copy_name = 'another' where consumer = 'moved'");
    await pool.query("update retention_guard set mark = mark + 1");
    await pool.query("insert into slot (queue, slot, next_xmax) values ('moved', 0, '99999999999')");
    await transaction(store, raiseSequences);
    const { copiedAt } = await reportUse(store, "moved", use);
    await pool.query(
      "delete from slot where queue = 'moved'; delete from source where consumer = 'moved'; delete from retention where consumer = 'moved'",
    );
    return copiedAt !== undefined;
  },
  "read locks and figures": async ({ store }) => {
    await saveUsualIds(store, "nobody", "[]");
    return [
      await loadUsualIds(store, "nobody"),
      await tableLocks(store),
      await lockWaits(store),
      await countRecovered(store),
      typeof (await ledgerAge(store)),
    ];
  },
  "look at a schema": async ({ store }) => {
    await ping(store);
    await probeWrite(store);
    const backlogs = await readBacklogs(store, ["accounting", ">mail"]);
    return backlogs.map(({ dueInMs, ...backlog }) => ({ ...backlog, isDue: dueInMs === 0 }));
  },
  "poll for the routes": async ({ store }) => {
    await lookAround(store, "accounting");
    return dueSources(store, "nobody", ["payments"]);
  },
  "mark suspects": async ({ store }) => {
    const mark = { workerId: randomWorker(), queue: "accounting", digests: [stored("x").digest] };
    await markSuspects(store, mark);
    const others = await findSuspects(store, mark.workerId, mark.digests);
    await clearSuspects(store, mark.workerId, mark.digests);
    await noteRunning(store, mark, mark.digests);
    return others.size;
  },
};
