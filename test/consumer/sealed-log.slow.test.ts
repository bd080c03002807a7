import assert from "node:assert/strict";
import test from "node:test";
import { readKey } from "../../src/brokers/message-key.ts";
import {
  again,
  defineConsumer,
  formats,
  refused,
  postgres,
  subscribe,
  type Source,
} from "../../src/index.ts";
import { listReplays, noteReplay, startReplay } from "../../src/store/replay/runs.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { message, quietly, shop } from "./support.ts";
import { findQueueFacts } from "../../src/brokers/rabbitmq/queue-facts.ts";
import { namesOf } from "../../src/observe/reason.ts";

const key = Buffer.alloc(32, 1);
const payloadKeys = { current: () => ({ id: "k1", key }), byId: () => key };
const bounce = () => Object.assign(new TypeError("550 <jane@example.com> is unknown"), { code: "EENVELOPE" });
const fail = (): never => {
  throw bounce();
};
const lines = [
  /"refusing" did not accept/,
  /"throwing" did not accept/,
  /backs off from "pausing"/,
  /backs off from "closed"/,
  /afterCommit callback failed/,
  /key function threw/,
  /management API could not be asked/,
  /run of lines.*has failed/,
  /lines could not settle/,
  /could not be answered.*\[route decoding/,
];

for (const seals of [false, true])
  test(`${seals ? "with" : "without"} payloadKeys, the log has ${seals ? "only the class and the code" : "the text"} of an error`, async (t) => {
    const { options, closing, logged } = await shop(t);
    const destinations = {
      refusing: { deliver: () => refused(bounce()) },
      throwing: { deliver: fail },
      pausing: { deliver: () => again(bounce(), { fault: "destination", pauseMs: 60_000 }) },
      closed: { via: () => ({ open: fail, deliver: fail }) },
    };
    const source = {
      name: "queue",
      async start(intake) {
        readKey(fail, { message: {}, part: "", headers: {} }, intake.warn);
        await findQueueFacts(
          "orders",
          {
            queueFacts: {},
            management: {
              get url() {
                return fail();
              },
            },
          },
          intake.warn,
        );
      },
      async settle() {},
      async stop() {},
      async close() {},
    } as Source;
    const decode = () => Promise.reject(Object.assign(bounce(), { retryable: true }));
    const consumer = closing(
      defineConsumer({
        ...options,
        payloadKeys: seals ? payloadKeys : undefined,
        destinations,
        routes: {
          orders: {
            source: () => source,
            handler(_, { outbox, afterCommit }) {
              for (const destination of Object.keys(destinations))
                outbox.send({ destination: destination as never, json: {} });
              afterCommit(fail);
            },
          },
          lines: { handler() {} },
          decoding: {
            webhook: { keepFailed: true, verify: () => true },
            format: formats.decoded(decode, "cloudevents"),
            handler() {},
          },
        },
      }),
    );
    const printed = t.mock.method(console, "error", () => {});
    onTestEnd(t, subscribe(seals ? "committed" : "claimed", fail));
    await consumer.start(quietly);
    await consumer.route("orders").process(message("1"));
    await consumer.route("decoding").fetch(new Request("http://localhost/", { method: "POST", body: "x" }));
    const [{ received }] = formats
      .json({ producer: "shop", idPath: "/id" })
      .read({ body: '{"id":"1"}' }) as unknown as [{ received: never }];
    const failing = {
      ...source,
      name: "lines",
      start: async (intake) =>
        void intake.deliver([{ received, redelivered: false }]).then(() => intake.end(bounce())),
      settle: async () => fail(),
    } as Source;
    await consumer.route("lines").run(() => failing);
    await until(
      () => lines.filter((line) => !logged.some((one) => line.test(one))),
      (missing) => missing.length === 0,
    );

    const all = [...logged, ...printed.mock.calls.map((call) => String(call.arguments[0]))];
    for (const line of [...lines, /A listener for the event/])
      assert.match(
        all.find((one) => line.test(one))!,
        seals ? /TypeError EENVELOPE/ : /jane@example.com/,
      );
    if (seals) assert.doesNotMatch(all.join("\n"), /jane/);
  });

test("the error that has ended a replay is stored encrypted", async (t) => {
  const { pool } = await shop(t);
  const store = postgres(pool, { payloadKeys });
  const { id } = await startReplay(store, {
    policy: "rebuild",
    consumer: "copy",
    of: "shop",
    source: "file",
    effects: "drop",
    handlerVersion: "1",
    rate: undefined,
    by: "ann",
    why: "a new table",
  });
  await noteReplay(store, id, {}, { ended: "failed", error: "no account for jane" });
  assert.doesNotMatch(JSON.stringify((await pool.query("select * from inbox.replay")).rows), /jane/);
  assert.equal((await listReplays(store))[0]!.error, "no account for jane");
});

test("with payloadKeys, the log has only the code of an error that a trigger raises in the inbox's own statement", async (t) => {
  const { options, closing, logged, pool } = await shop(t);
  await pool.query(`create function audit() returns trigger language plpgsql as $$ begin raise 'not for jane'; end $$;
                    create trigger audit before insert on inbox.declared_route execute function audit()`);
  const consumer = closing(defineConsumer({ ...options, payloadKeys, routes: { orders: { handler() {} } } }));
  await consumer.start(quietly);
  await consumer.route("orders").process(message("1"));
  await until(() => logged.some((line) => line.includes("could not be recorded")));
  assert.match(logged.join("\n"), /could not be recorded.*DatabaseError P0001/);
  assert.doesNotMatch(logged.join("\n"), /jane/);
});

test("a broker's refusal of a login can be told without its text", () => {
  const ofAmqplib = new Error('Handshake terminated by server: 403 (ACCESS-REFUSED) with message "jane"');
  assert.equal(namesOf(ofAmqplib), "Error 403 (ACCESS-REFUSED)");
  assert.equal(namesOf(Object.assign(new Error("jane"), { code: -169 })), "Error -169");
  assert.equal(namesOf(Object.assign(new Error("jane"), { code: 4242424242 })), "Error");
});
