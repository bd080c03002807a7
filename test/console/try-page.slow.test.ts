import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { again, sent } from "../../src/relay/answer.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { postgres } from "../../src/store/postgres.ts";
import { payment, tenantDatabase } from "../inbox/many-schemas/support.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, startRelay, until } from "../relay/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { desk } from "./desk.ts";
import { TestRoute } from "../support/route.ts";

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
    ({ text }) => /Backing off for[^]*>Try now</.test(text),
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
  assert.match((await get("/decisions")).text, />try now</);
});

test("a relay of many schemas reacts too", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const { logger } = keepLog();
  await new TestRoute({ store, consumer: "accounting", logger }).process(
    payment("a", "m"),
    (_, { outbox }) => {
      outbox.send({ destination: "mail", payload: "hello" });
    },
  );
  const long = again("429", { fault: "destination", pauseMs: 3_600_000 });
  const relay = createRelay({
    producer: "accounting",
    store,
    logger,
    destinations: { mail: ({ attempt }) => (attempt === 1 ? long : sent()) },
  });
  await relay.start();
  onTestEnd(t, () => relay.stop());
  const { get, post } = desk({ store: store.storeOf("tenant_a") });
  await until(
    () => get("/"),
    ({ text }) => /Backing off for[^]*>Try now</.test(text),
  );
  assert.equal((await post("/try?destination=mail", { why: "the quota was raised" })).status, 303);
  await until(() => relay.health()["mail"]!.sent === 1);
});
