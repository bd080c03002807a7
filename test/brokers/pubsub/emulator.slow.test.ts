// What pstest cannot show. Google's emulator is in no public package registry, so these tests run only where it is installed.
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { createServer } from "node:http";
import { connect, type AddressInfo } from "node:net";
import { join } from "node:path";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { toNodeListener } from "../../../src/http.ts";
import { pubsub, pubsubPush } from "../../../src/pubsub.ts";
import { createAdmin } from "../../../src/index.ts";
import { pubsubDestination } from "../../../src/relay.ts";
import { testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { programPath, startBroker } from "../../support/services/broker.ts";
import { until } from "../../support/wait.ts";
import { idsOf } from "../queues.ts";
import { roundTrip } from "../round-trip.ts";
import { byAttribute, payment } from "./support.ts";
import { createTopic, type SubscriptionSettings } from "./topic.ts";

const library = "/usr/lib/google-cloud-sdk/platform/pubsub-emulator/lib";
const skip = !existsSync(library) && "the package google-cloud-cli-pubsub-emulator is not installed";

test("with Google's emulator", { skip }, async (suite) => {
  const emulator = await startBroker(["grpc"], async (_directory, { grpc: port = 0 }) => ({
    facts: `127.0.0.1:${port}`,
    commands: [
      {
        program: programPath("java"),
        args: ["-jar", join(library, readdirSync(library)[0]!), "--host=127.0.0.1", `--port=${port}`],
      },
    ],
    async check() {
      const socket = connect(port, "127.0.0.1");
      await once(socket, "connect").finally(() => socket.destroy());
    },
  }));
  onTestEnd(suite, () => emulator.remove());
  async function open(name: string, settings: SubscriptionSettings) {
    const topic = await createTopic(emulator.facts, name, settings);
    onTestEnd(suite, () => topic.remove());
    return topic;
  }

  await suite.test(
    "messages of a key that arrive together are applied in order, and once through a pause and a restart",
    async (t) => {
      const { client, name, publish } = await open("ordered", { enableMessageOrdering: true });
      const ids = idsOf("p", 60);
      await publish(ids.map((id) => payment(id, "k")));
      const { store, inboxWith } = await testInbox(t);
      const handled: string[] = [];
      let most = 0;
      const start = () => {
        const source = pubsub({ client, subscription: name, identity: byAttribute });
        const run = inboxWith({}).run(source, async ({ id }) => {
          handled.push(id);
          most = Math.max(most, source.progress().unsettled);
          await sleep(100);
        });
        onTestEnd(t, async () => void (await run.stop()));
        return run;
      };
      const [admin, decision] = [createAdmin({ store }), { by: "ann", why: "wrong rates" }];
      const first = start();
      await until(() => handled.length >= 5);
      await admin.pause("accounting", decision);
      await until(async () => (await first.health()).paused && first.stats().inHand === 0);
      const before = handled.length;
      await admin.resume("accounting", decision);
      await until(() => handled.length >= Math.min(before + 3, ids.length));
      start();
      await first.stop();
      await until(() => handled.length >= ids.length);
      // The emulator puts returned messages behind the later ones of their key, so only pstest shows the order after a pause.
      assert.deepEqual(handled.slice(0, before), ids.slice(0, before));
      assert.deepEqual(handled.toSorted(), ids.toSorted());
      assert.ok(most > 1, "one pull brought several messages of the key");
    },
  );

  await suite.test("after a seek, acknowledged messages come again as duplicates", async (t) => {
    const { client, name, publish, subscriber, subscription } = await open("seek", {
      retainAckedMessages: true,
    });
    const time = { seconds: Math.floor(Date.now() / 1_000) - 60 };
    await publish(idsOf("p", 5).map((id) => payment(id)));
    const { inbox } = await testInbox(t);
    for (const outcome of ["applied", "duplicate"] as const) {
      const run = inbox.run(pubsub({ client, subscription: name, identity: byAttribute }), () => undefined);
      onTestEnd(t, async () => void (await run.stop()));
      await until(() => run.stats().settled >= 5);
      assert.equal((await run.stop()).outcomes[outcome], 5);
      await subscriber.seek({ subscription, time });
    }
  });

  await suite.test("what the relay publishes twice is applied once and in order", async (t) => {
    const { client, name } = await open("relayed", { enableMessageOrdering: true });
    await roundTrip(t, {
      destination: pubsubDestination({ client, topic: name }),
      source: pubsub({ client, subscription: name, identity: "cloudevents" }),
      ...{ copies: 2, keyed: true },
    });
  });

  await suite.test("a pushed message that fails is pushed again", async (t) => {
    // The emulator sends no token.
    const { inbox } = await testInbox(t, {
      format: byAttribute,
      webhook: { receiver: (route) => pubsubPush({ ...route, verify: false }) },
    });
    const seen: string[] = [];
    const handler = (message: { id: string; text(): string | null }): void => {
      if (seen.push(`${message.id} ${message.text()}`) === 1) throw new Error("Not yet.");
    };
    const server = createServer(toNodeListener(inbox.open(handler).receiver()));
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestEnd(t, () => void server.close());
    const pushEndpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const { publish } = await open("pushed", { pushConfig: { pushEndpoint } });
    await publish([payment("p1")]);
    await until(() => seen.length >= 2);
    assert.deepEqual(seen, Array(2).fill('p1 {"account":"a","amount":5}'));
  });
});
