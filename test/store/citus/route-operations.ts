import { PermanentError } from "../../../src/errors.ts";
import { checkEffect } from "../../../src/outbox/check-effect.ts";
import { groupHistory } from "../../../src/store/quarantine/group-history.ts";
import { listStrays } from "../../../src/store/doctor/strays.ts";
import type { QueueStatus } from "../../../src/store/queue/queue-status.ts";
import { transaction } from "../../../src/store/connection.ts";
import {
  hasIds,
  hasPositions,
  identityRights,
  readIdentities,
  recordIdentities,
  routesThatApplied,
  sampleOwners,
} from "../../../src/store/ledger/route-identities.ts";
import { nextSources } from "../../../src/store/queue/routes.ts";
import { readSources } from "../../../src/store/queue/read-bodies.ts";
import { countErased, countUnreplayed } from "../../../src/store/replay/count-unreplayed.ts";
import { lacksEffects } from "../../../src/store/history/lacks-effects.ts";
import { findTenantIds } from "../../../src/store/replay/find-tenant-ids.ts";
import { recallSpared } from "../../../src/store/queue/spared.ts";
import { putBackRetries, recallRetries } from "../../../src/store/queue/limited-retries.ts";
import { recordLoneTimeout } from "../../../src/store/queue/lone-timeouts.ts";
import { storedSources } from "../../../src/store/queue/stored-sources.ts";
import {
  ageOfCopy,
  findPlaces,
  makeCopy,
  meetCopy,
  noteRefusal,
} from "../../../src/store/queue/webhook-copies.ts";
import { readLines } from "../../../src/store/queue/webhook-lines.ts";
import { quarantineMessage } from "../../../src/store/quarantine/quarantine-message.ts";
import { entryOf, stored } from "../support.ts";
import { until } from "../../support/wait.ts";
import type { Operations } from "./message-operations.ts";
import { ReservedPlace } from "../../../src/store/queue/reserved-place.ts";
import { takeAlso } from "../../../src/store/queue/take.ts";
import { acceptUnapplied } from "../../../src/store/queue/accept-unapplied.ts";
import { scheduledCall } from "../../support/scheduled-call.ts";

const ann = { by: "ann", why: "a test" };
const consumer = "routed";

/** Several handlers of one consumer, and what people do in an incident. */
export const routeOperations: Operations = {
  "give up on a failed message": async ({ inboxWith, admin }) => {
    const consumer = "given-up";
    const inbox = inboxWith({ consumer, retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 } });
    await inbox.accept({ producer: "shop", id: "1", key: "k", payload: "1" });
    const working = inbox.work(() => Promise.reject(new Error("not now")));
    await until(() => admin.countWaiting({ consumer, state: "scheduled" }));
    await working.stop();
    return (await admin.giveUp({ consumer }, { by: "ann", why: "a test" }, { atMost: 1 })).quarantined;
  },
  "compare what decides a duplicate": ({ store }) =>
    transaction(store, async (tx) => {
      const consumer = "given-up";
      for (const identity of ["{}", '{"protect":"ids"}'])
        await recordIdentities(tx, consumer, [{ name: "events", identity, former: "{}" }]);
      return [
        await identityRights(tx),
        await readIdentities(tx, consumer),
        await hasIds(tx, consumer, { producer: "shop" }),
        await hasPositions(tx, consumer, "versions"),
        await sampleOwners(tx, "nobody"),
        await routesThatApplied(tx, consumer),
      ];
    }),
  "quarantine a message with a dead letter": async ({ store, column }) => {
    const letter = (id: string) => checkEffect("lettered", { destination: "dead", id, json: {} }, undefined);
    const name = { consumer: "lettered", handlerVersion: "1" };
    await quarantineMessage(store, name, { ...entryOf(stored("with-letter")), letter });
    return column("select count(*)::int from waiting where queue = '>dead'");
  },
  "count what a correction has left": ({ store }) =>
    Promise.all(
      [false, true].flatMap((hasOthers) => {
        const route = { sources: ["orders"], hasOthers, namesSender: false, otherProducers: [] };
        const names = { of: "given-up", consumer: "given-up#fix" };
        const meant = { ...names, versions: ["1"], from: undefined, until: new Date(), route };
        return [countUnreplayed(store, meant), countErased(store, meant)];
      }),
    ),
  "look for effects that a history lacks": ({ store }) =>
    lacksEffects(store, { destination: "email", outcome: "sent" }),
  "wait for an earlier message": async ({ inboxWith, admin, column }) => {
    const consumer = "reminded";
    const inbox = inboxWith({
      consumer,
      order: "skip",
      retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 },
    });
    await inbox.accept({ producer: "shop", id: "1", key: "k", payload: "1" });
    await inbox.accept({ producer: ">remind@shop", id: "2", key: "k", payload: "2" });
    let isMended = false;
    const working = inbox.work(() => (isMended ? undefined : Promise.reject(new Error("not now"))));
    const putOff = "select message_id from waiting where queue = 'reminded' and due_at = put_off_until";
    const waited = await until(
      () => column(putOff),
      ({ length }) => length > 0,
    );
    // So that the end of the first message finds the second one waiting.
    await until(async () => {
      const later = "now() + interval '1 hour'";
      const rest = `update waiting set due_at = ${later}, put_off_until = ${later} where queue = 'reminded' and due_at = put_off_until and due_at > now()`;
      return (await column(`${rest} returning 1`)).length > 0;
    });
    isMended = true;
    await admin.retryNow({ consumer, messageId: "1" }, ann);
    await until(async () => (await admin.countWaiting({ consumer })) === 0);
    await working.stop();
    return waited;
  },
  "take the messages of one source": async ({ inboxWith, admin, store }) => {
    const [a, b] = ["a", "b"].map((route) => inboxWith({ consumer, route }));
    for (const route of [a!, b!])
      await route.accept({ producer: "shop", id: route.name, key: "k", payload: "1" });
    const second = b!.work(() => Promise.reject(new PermanentError("no")));
    await until(() => admin.countWaiting({ consumer, state: "behind" }));
    const unrouted = (await admin.consumers()).find((one) => one.consumer === consumer)?.unrouted;
    await a!.work(() => [], { untilDrained: true }).finished;
    await until(() => admin.countQuarantine({ consumer }));
    await second.stop();
    await admin.retireSource(consumer, "b", ann);
    const [group] = await admin.groupQuarantine({ consumer });
    return [unrouted, await groupHistory(store, group!, { steps: 2, stepMs: 3_600_000 })];
  },
  "list the names that no route has": async ({ store }) => {
    const queue = { consumer: "lettered", ready: 1, scheduled: 0, behind: 1, quarantined: 1 } as QueueStatus;
    return (await listStrays(store, [queue])).map(({ source }) => source);
  },
  "list the sources that are next in their lines": async ({ store, pool }) => {
    // The worker may or may not have looked at the key again before it stopped.
    await pool.query("update parked_key set due_at = now() where queue = $1", [consumer]);
    return nextSources(store, consumer);
  },
  "list the sources of stored messages": async ({ inboxWith, store }) => {
    await inboxWith({ consumer: "listed", route: "a" }).accept({ producer: "shop", id: "a", payload: "1" });
    await readSources(store, { consumer: "listed" });
    return storedSources(store, "listed");
  },
  "keep the copy of a webhook, and take its place": async ({ store }) => {
    const name = { consumer: "copied", handlerVersion: "1" };
    const [digest, fingerprint] = ["c0".repeat(16), { mode: "b", digest: "00" } as const];
    const message = {
      digest,
      fingerprint,
      tenant: "",
      producer: "shop",
      id: "a",
      headers: {},
      payload: null,
      key: undefined,
      type: undefined,
      time: undefined,
    };
    const failure = { code: "handler-failed", error: "no", delayMs: 600_000, attempts: 1 };
    for (const waiting of [{ failure }, { failure: undefined }])
      await acceptUnapplied(store, name, 100, [{ ...message, ...waiting, isCopy: true }]);
    const own = { schema: store.schema, queue: name.consumer };
    const tx = await store.begin(name, {
      isolation: "read committed",
      claimLockTimeoutMs: 100,
      workLockTimeoutMs: undefined,
      connectTimeoutMs: 60_000,
      line: { own, detour: own, sources: [""], tenants: [""], keys: ["k"] },
    });
    const held = await tx.holdCopies([message]);
    await Promise.all([tx.finish([message]), tx.commit()]);
    return [...held.keys()];
  },
  "wait for a key, in the claim and after it": async ({ store }) => {
    const begin = () =>
      store.begin(
        { consumer: "keyed", handlerVersion: "1" },
        {
          isolation: "read committed",
          claimLockTimeoutMs: 100,
          workLockTimeoutMs: undefined,
          connectTimeoutMs: 60_000,
          keys: [`${store.schema} k`],
        },
      );
    const [holder, waiter] = [await begin(), await begin()];
    await holder.waitForKey(1, true);
    waiter.waitInClaim(5);
    await waiter.claim([stored("keyed 1")]);
    const whileHeld = [waiter.hasKeys(), await waiter.waitForKey(5, false)];
    await holder.rollback();
    const afterwards = await waiter.waitForKey(5, false);
    await waiter.rollback();
    return [whileHeld, afterwards];
  },
  "meet an earlier copy, and take one back from quarantine": async ({ store, pool }) => {
    const name = { consumer: "lined", handlerVersion: "1" };
    const [first, second] = ["lined 1", "lined 2"].map((id) => stored(id, { key: "k" }));
    const failure = { code: "handler-failed", error: "no", delayMs: 600_000, attempts: 1 };
    await acceptUnapplied(store, name, 100, [{ ...first!, failure, isCopy: true }, second!]);
    const awaited = await meetCopy(store, [first!.digest]);
    await quarantineMessage(store, name, entryOf(first!));
    await pool.query("update quarantine set failed_deliveries = 1 where queue = 'lined'");
    const reopened = await meetCopy(store, [first!.digest]);
    const isCopy = await makeCopy(store, [second!.digest], [second!.source ?? ""]);
    await noteRefusal(store, [first!.digest], 403);
    return [
      awaited,
      reopened,
      isCopy,
      await ageOfCopy(store, { position: "0", digest: first!.digest }),
      (await findPlaces(store, [first!.digest])).map((one) => one.refusedWith),
    ];
  },
  "store a webhook before a later one, and read their line": async ({ store }) => {
    const name = { consumer: "placed", handlerVersion: "1" };
    const [first, second] = ["first", "second"].map((type) => stored(`placed ${type}`, { key: "k", type }));
    const place = new ReservedPlace();
    await acceptUnapplied(store, name, 100, [{ ...second!, behind: place }]);
    await acceptUnapplied(store, name, 100, [{ ...first!, place }]);
    await place.release();
    const { position } = place.reserved!;
    await takeAlso(store, name.consumer, { position, lease: { slot: 0, token: "1" }, suspect: false });
    const [line] = await readLines(store, name.consumer, {
      sources: [""],
      hands: [[{ ...first!, position }]],
    });
    return line!.map(({ type, state }) => [type, state]);
  },
  "find an id under any tenant": ({ store }) => findTenantIds(store, ["listed"], ["a"]),
  "request an effect in a version of a projection": async ({ inboxWith }) => {
    const { outcome } = await inboxWith({ consumer: "routed@2" }).process(
      { producer: "shop", id: "a", payload: "1" },
      (_, { outbox }) => void outbox.send({ destination: "versions", json: {} }),
    );
    return outcome;
  },
  "pause, resume and probe": async ({ admin, store }) => [
    await admin.pause(consumer, ann),
    await admin.resume(consumer, ann),
    await recallSpared(store, consumer, { source: "a", most: 3 }),
  ],
  "put a retry back, and recall it": async ({ store }) => {
    await putBackRetries(store, ["0"], 1_000);
    await recallRetries(store, ["0"], "handler-failed");
  },
  "count the timeouts of a message": async ({ store }) => {
    const timeout = { digest: "0".repeat(32), producer: "shop", appliedAgoMs: 3_600_000 };
    return [
      await recordLoneTimeout(store, consumer, timeout),
      await recordLoneTimeout(store, consumer, timeout),
    ];
  },
  "make a scheduled call": async ({ inboxWith, admin }) => {
    const inbox = inboxWith({ consumer: "scheduled" });
    await inbox.accept({ producer: "shop", id: "now", payload: "1" });
    const { outcomes } = await inbox.work(() => [], { call: scheduledCall(3_600_000) }).finished;
    await inbox.accept({ producer: "shop", id: "next", payload: "1" });
    return [
      outcomes.applied,
      (await admin.stuck({ afterMs: 0 })).some((one) => one.consumer === "scheduled"),
    ];
  },
};
