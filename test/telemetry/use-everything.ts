import { hash } from "node:crypto";
import type { TestContext } from "node:test";
import {
  createAdmin,
  createMessage,
  PermanentError,
  subscribe,
  type Events,
  type MessageHandler,
} from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { refused, sent } from "../../src/relay.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { message, type TestInbox } from "../inbox/support.ts";
import { listSource } from "../inbox/waiting/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";

/** Fails as the message's id says. */
function failingHandler(): MessageHandler {
  let hindrances = 2;
  return ({ id }) => {
    if (id.startsWith("refused")) throw new PermanentError("an unknown account");
    if (id.startsWith("broken")) throw new TypeError("undefined is not a function");
    if (id.startsWith("hindered") && hindrances-- > 0)
      throw Object.assign(new Error("serialization"), { code: "40001" });
  };
}

/** Makes something happen for each metric. `round` makes the ids new if you call it again. */
export async function useEverything(
  t: TestContext,
  { inbox, inboxWith, store, pool }: TestInbox,
  round = "",
): Promise<void> {
  const handler = failingHandler();
  const one = `one${round}`;
  for (const id of [one, `two${round}`, one, `refused${round}`, `broken${round}`, `hindered${round}`])
    await inbox.process(message(id), handler);
  await inbox.process(message(one, { payload: "another" }), handler);
  const later = inboxWith({ consumer: "later" });
  await later.accept([message(one), message(`two${round}`)]);
  const payloads = Array.from({ length: 20 }, (_, i) => `${i}${round}`);
  await later.accept(payloads.map((payload) => message(hash("sha256", payload, "hex"), { payload })));

  const admin = createAdmin({ store });
  const decider = { by: "ann", why: "a test" };
  for (const consumer of ["accounting", "later"]) await admin.setWindow({ consumer }, 86_400_000, decider);
  const [entry] = await admin.listQuarantine({ consumer: "accounting" });
  await admin.decide("discard", entry!.id, decider);

  const outbox = testOutbox({ store, producer: "shop" });
  const client = await pool.connect();
  await client.query("begin");
  const effects = [{ id: "good" }, { id: "bad" }, { id: "tomorrow", delayMs: 86_400_000 }];
  await outbox.sendAll(
    client,
    effects.map(({ id, ...more }) => ({ id: id + round, ...more, destination: "there", payload: "" })),
  );
  await client.query("commit");
  client.release();
  const answers = listen(t, "relay-settled");
  const relay = createRelay({
    producer: "shop",
    store,
    destinations: {
      there: ({ id }) => (id.startsWith("bad") ? refused(new Error("no such account")) : sent()),
    },
  });
  await relay.start();
  await until(async () => answers.reduce((sum, { size }) => sum + size, 0) === 2);
  await relay.stop();

  const lags = listen(t, "lag");
  const received = createMessage(message(`three${round}`));
  const run = inbox.run(
    {
      ...listSource([]),
      start: async (intake) => void intake.deliver([{ received, redelivered: false }]),
      lag: async () => 7,
    },
    handler,
  );
  onTestEnd(t, async () => void (await run.stop()));
  await until(async () => lags.length > 0 && run.stats().settled === 1);
}

function listen<Name extends keyof Events>(t: TestContext, event: Name): Events[Name][] {
  const heard: Events[Name][] = [];
  onTestEnd(
    t,
    subscribe(event, (facts) => void heard.push(facts)),
  );
  return heard;
}
