import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { again, sent } from "../../src/relay/answer.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, startRelay, until } from "../relay/support.ts";
import { desk } from "./desk.ts";

test("an operator tries a destination that asked for an hour's pause, and the relay sends", async (t) => {
  const place = await testOutbox(t);
  const { get, post } = desk(place);
  const [path, form] = ["/try?destination=there", { why: "the quota was raised" }];
  assert.equal((await post(path, form)).status, 409, "without a relay");
  const long = again("429", { fault: "destination", pauseMs: 3_600_000 });
  await startRelay(t, place, { there: { deliver: async ({ attempt }) => (attempt === 1 ? long : sent()) } });
  await place.commit((client) => place.outbox.send(client, effect("mail")));
  await until(
    () => get("/"),
    ({ text }) => /Paused for[^]*>Try now</.test(text),
  );

  assert.equal((await post(path, form, { "sec-fetch-site": "cross-site" })).status, 403);
  assert.equal((await desk(place, { who: () => ({ name: "omar" }) }).post(path, form)).status, 403);
  assert.equal((await post(path, { why: " " })).status, 400);
  assert.equal((await post(path, form)).status, 303);
  await until(place.attempts, (attempts) => attempts.includes("mail: sent"));
  const made = await createAdmin({ store: place.store }).decisions();
  assert.deepEqual(
    made.map(({ by, why, subject }) => [by, why, subject["destination"]]),
    [["ann", form.why, "there"]],
  );
});
