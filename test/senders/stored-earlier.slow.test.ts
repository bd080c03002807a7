import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { reinstall } from "../releases/old-schema.ts";
import { quietly } from "../consumer/support.ts";
import { importReleased } from "../releases/build-release.ts";
import {
  adyen,
  eachKind,
  entry,
  feed,
  placeholder,
  sharingIds,
  slack,
  text,
  twilio,
  type Sent,
} from "./events.ts";
import { current, senderRoutes } from "./routes.ts";

const release = (await importReleased("2f2d290d", ["src/index.ts", "src/senders.ts"])) as typeof current;
const decider = { by: "ann", why: "another event" };
const idsOf = (bookings: readonly string[]): string[] => bookings.map((one) => one.split(" ")[1]!);

/** A database in which 0.6.0 has answered these requests, after its upgrade. `before` runs in the handler of 0.6.0. */
async function afterRelease(t: TestContext, requests: readonly Sent[], before?: () => never) {
  const place = await senderRoutes(t);
  await reinstall(place.pool, release);
  const older = place.open({ release, before });
  for (const request of requests) await (before ? older.status(request) : older.send(request));
  await older.consumer.close();
  await current.migrate(place.pool);
  return place;
}

test("each kind of event that 0.6.0 has applied is a duplicate", async (t) => {
  const { open, bookings, codes } = await afterRelease(t, eachKind(1));
  await open().send(...eachKind(1), ...eachKind(2));
  assert.deepEqual([(await bookings()).length, await codes()], [2 * eachKind(1).length, []]);
});

test("an event that 0.6.0 has put into quarantine after a failure stays there, and its retry applies it once", async (t) => {
  const all = [
    ...sharingIds("a").map(([, second]) => second),
    feed("comment", "add"),
    entry({ field: "comments", value: { id: "7" } }),
  ];
  const fail = (): never => {
    throw new release.PermanentError("No.");
  };
  const { open, bookings, booked, codes, retryAll } = await afterRelease(t, all, fail);
  const newer = open();
  await newer.send(...all, feed("comment", "add", 200));
  assert.deepEqual([await bookings(), (await codes()).length], [[], all.length]);
  await retryAll();
  await newer.consumer.start(quietly);
  await booked(all.length);
  await newer.send(...all);
  assert.deepEqual([(await bookings()).length, await codes()], [all.length, []]);
});

test("an event that 0.6.0 has stored after a failure is applied once", async (t) => {
  const before = (): never => assert.fail("The handler fails.");
  const { open, bookings, booked, codes, admin } = await afterRelease(t, [slack("old", "A1")], before);
  assert.equal(await admin.countWaiting({}), 1);
  const newer = open();
  await newer.send(slack("old", "A1"));
  await newer.consumer.start(quietly);
  await booked(1);
  await newer.send(slack("old", "A1"));
  assert.deepEqual([idsOf(await bookings()), await codes()], [["old"], []]);
});

test("a conflict of 0.6.0 is applied once by a repair, whichever id that gives it and whenever its copies come", async (t) => {
  const pairs = [
    ...sharingIds("a"),
    ...sharingIds("b").map(([first, second, id]) => [first, second, `own-${id}`] as const),
  ];
  const requests = pairs.flatMap(([first, second]) => [first, second]);
  const { open, bookings, booked, entries, codes, admin } = await afterRelease(t, requests);
  const newer = open();
  await newer.send(...pairs.map(([, second]) => second));
  const conflicts = await entries();
  assert.equal(conflicts.length, pairs.length);
  for (const [n, [, , id]] of pairs.entries()) await admin.repair(conflicts[n]!.id, { id }, decider);
  await newer.consumer.start(quietly);
  await booked(2 * pairs.length);
  await newer.send(...requests);
  assert.deepEqual([(await bookings()).length, await codes()], [2 * pairs.length, []]);
});

test("a conflict of 0.6.0 that someone has discarded is not applied when it comes again", async (t) => {
  const { open, bookings, entries, admin } = await afterRelease(t, [slack("Ev", "A1"), slack("Ev", "A2")]);
  await admin.decide("discard", (await entries())[0]!.id, decider);
  await open().send(slack("Ev", "A2"));
  assert.deepEqual(await bookings(), ["message Ev"]);
});

test("a copy with other fields of its attempt is a duplicate of what 0.6.0 has applied", async (t) => {
  const receipt = (RetryCount: string) =>
    twilio("IM", { EventType: "onDeliveryUpdated", Status: "read", RetryCount });
  const { open, bookings, codes } = await afterRelease(t, [
    twilio("SM", { Body: "STOP" }),
    receipt("0"),
    feed("comment", "add"),
  ]);
  await open().send(twilio("SM", { Body: "STOP", ErrorCode: "11200", ErrorUrl: "/" }), receipt("2"));
  await open().send(feed("comment", "add"), feed("comment", "add", 200));
  assert.deepEqual([(await bookings()).length, await codes()], [3, []]);
});

test("a repeat with another payload of what 0.6.0 has applied is a conflict", async (t) => {
  const all = (more?: object) => [
    adyen("REPORT_AVAILABLE", "daily.csv", more && { originalReference: "" }),
    slack("Ev", "A1", { type: "message", ...more }),
    twilio("IM", { EventType: "onMessageAdded", Source: "API", ...more }),
    twilio("IM2", { EventType: "onMessageRemoved", ...more }),
  ];
  const { open, bookings, codes } = await afterRelease(t, all());
  await open().send(...all({ WebhookSid: "WH1" }));
  assert.deepEqual([(await bookings()).length, await codes()], [4, Array(4).fill("payload-conflict")]);
});

test("a message whose placeholder 0.6.0 has applied cannot be told from a conflict", async (t) => {
  const { open, bookings, codes } = await afterRelease(t, [placeholder("w")]);
  await open().send(text("w"));
  assert.deepEqual([await bookings(), await codes()], [["messages w"], ["payload-conflict"]]);
});
