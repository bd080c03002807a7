import assert from "node:assert/strict";
import { test } from "node:test";
import { quietly } from "../consumer/support.ts";
import { importReleased } from "../releases/build-release.ts";
import { adyen, eachKind, entry, feed, placeholder, sharingIds, slack, text, twilio } from "./events.ts";
import { senderRoutes, type current } from "./routes.ts";

const release = (await importReleased("2f2d290d", ["src/index.ts", "src/senders.ts"])) as typeof current;
const decider = { by: "ann", why: "another event" };
const idsOf = (bookings: readonly string[]): string[] => bookings.map((one) => one.split(" ")[1]!);

test("each kind of event that one of 0.6.0 and this release has applied is a duplicate for the other", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  const [older, newer] = [open({ release }), open()];
  await older.send(...eachKind(1));
  await newer.send(...eachKind(1), ...eachKind(2));
  await older.send(...eachKind(2));
  assert.deepEqual([(await bookings()).length, await codes()], [2 * eachKind(1).length, []]);
});

test("an event that 0.6.0 has put into quarantine after a failure stays there, and its retry applies it once", async (t) => {
  const { open, bookings, booked, codes, retryAll } = await senderRoutes(t);
  const all = [
    ...sharingIds("a").map(([, second]) => second),
    feed("comment", "add"),
    entry({ field: "comments", value: { id: "7" } }),
  ];
  const fail = (): never => {
    throw new release.PermanentError("No.");
  };
  await open({ release, before: fail }).send(...all);
  const newer = open();
  await newer.send(...all, feed("comment", "add", 200));
  assert.deepEqual([await bookings(), (await codes()).length], [[], all.length]);
  await retryAll();
  await newer.consumer.start(quietly);
  await booked(all.length);
  await newer.send(...all);
  assert.deepEqual([(await bookings()).length, await codes()], [all.length, []]);
});

test("an event that waits for one release is not applied by the other", async (t) => {
  const { open, bookings, booked, codes, admin } = await senderRoutes(t);
  const before = (): never => assert.fail("The handler fails.");
  await open({ release, before }).status(slack("old", "A1"));
  await open({ before }).status(slack("new", "A1"));
  assert.equal(await admin.countWaiting({}), 2);
  const [older, newer] = [open({ release }), open()];
  await newer.send(slack("old", "A1"));
  await older.send(slack("new", "A1"));
  await newer.consumer.start(quietly);
  await newer.send(slack("new", "A2"));
  await booked(3);
  assert.deepEqual([idsOf(await bookings()).sort(), await codes()], [["new", "new:A2", "old"], []]);
});

test("0.6.0 does not apply an event again that was applied under its second id", async (t) => {
  const { open, bookings, entries, admin } = await senderRoutes(t);
  const [older, newer] = [open({ release }), open()];
  const pairs = sharingIds("a");
  for (const [first, second, id] of pairs) {
    await newer.send(first, second, first, second);
    assert.equal(idsOf(await bookings()).at(-1), id);
    await older.send(second);
    await newer.send(second);
    const [conflict, another] = await entries();
    assert.deepEqual([conflict!.code, another], ["payload-conflict", undefined]);
    await assert.rejects(admin.repair(conflict!.id, { id }, decider), { code: "already-applied" });
    await admin.decide("discard", conflict!.id, decider);
  }
  assert.equal((await bookings()).length, 2 * pairs.length);
});

test("a conflict of 0.6.0 is applied once by a repair, whichever id that gives it and whenever its copies come", async (t) => {
  const { open, bookings, booked, entries, codes, admin } = await senderRoutes(t);
  const [older, newer] = [open({ release }), open()];
  const pairs = [
    ...sharingIds("a"),
    ...sharingIds("b").map(([first, second, id]) => [first, second, `own-${id}`] as const),
  ];
  for (const [first, second, id] of pairs) {
    await older.send(first, second);
    await newer.send(second);
    const [conflict, another] = await entries();
    assert.equal(another, undefined);
    await admin.repair(conflict!.id, { id }, decider);
  }
  await newer.consumer.start(quietly);
  await booked(2 * pairs.length);
  await newer.send(...pairs.flatMap(([first, second]) => [first, second]));
  assert.deepEqual([(await bookings()).length, await codes()], [2 * pairs.length, []]);
});

test("a conflict of 0.6.0 that someone has discarded is not applied when it comes again", async (t) => {
  const { open, bookings, entries, admin } = await senderRoutes(t);
  await open({ release }).send(slack("Ev", "A1"), slack("Ev", "A2"));
  await admin.decide("discard", (await entries())[0]!.id, decider);
  await open().send(slack("Ev", "A2"));
  assert.deepEqual(await bookings(), ["message Ev"]);
});

test("a copy with other fields of its attempt is a duplicate of what 0.6.0 has applied", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  const receipt = (RetryCount: string) =>
    twilio("IM", { EventType: "onDeliveryUpdated", Status: "read", RetryCount });
  await open({ release }).send(twilio("SM", { Body: "STOP" }), receipt("0"), feed("comment", "add"));
  await open().send(twilio("SM", { Body: "STOP", ErrorCode: "11200", ErrorUrl: "/" }), receipt("2"));
  await open().send(feed("comment", "add"), feed("comment", "add", 200));
  assert.deepEqual([(await bookings()).length, await codes()], [3, []]);
});

test("a repeat with another payload of what 0.6.0 has applied is a conflict", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  const all = (more?: object) => [
    adyen("REPORT_AVAILABLE", "daily.csv", more && { originalReference: "" }),
    slack("Ev", "A1", { type: "message", ...more }),
    twilio("IM", { EventType: "onMessageAdded", Source: "API", ...more }),
    twilio("IM2", { EventType: "onMessageRemoved", ...more }),
  ];
  await open({ release }).send(...all());
  await open().send(...all({ WebhookSid: "WH1" }));
  assert.deepEqual([(await bookings()).length, await codes()], [4, Array(4).fill("payload-conflict")]);
});

test("a message whose placeholder 0.6.0 has applied cannot be told from a conflict", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  await open({ release }).send(placeholder("w"));
  await open().send(text("w"));
  assert.deepEqual([await bookings(), await codes()], [["messages w"], ["payload-conflict"]]);
});
