import assert from "node:assert/strict";
import test from "node:test";
import { formats } from "../../../src/index.ts";
import { amqpMessage, rawDelivery } from "../../../src/brokers/rabbitmq/incoming-message.ts";
import { isRejected } from "../../../src/message/message.ts";
import { testQueue, until } from "./support.ts";

test("a header that the client has rounded is left out, is never an id or a key, and still tells the time", async (t) => {
  const rabbit = await testQueue(t);
  if (rabbit === undefined) return;
  const long = (value: bigint) => ({ "!": "long", value });
  const order = long(820982911946154508n);
  const headers = { order, orders: ["1", order], at: long(1700000000123456789n), count: long(5n) };
  await rabbit.publish("{}", { messageId: "m1", headers });
  const got = await until(() => rabbit.admin.get(rabbit.queue, { noAck: true }), Boolean);
  const delivery = rawDelivery(amqpMessage(got as never), { queue: "q" }, assert.fail);
  const read = (format: ReturnType<typeof formats.rabbitmq>) => {
    const [item] = format.read(delivery);
    assert.ok(item?.kind === "message");
    return item.received;
  };

  const message = read(formats.rabbitmq({ producer: "shop", timeHeader: "at" }));
  assert.ok(!isRejected(message));
  assert.deepEqual([message.headers, message.time?.getTime()], [{ count: "5" }, 1700000000123]);
  assert.ok(isRejected(read(formats.rabbitmq({ producer: "shop", keyHeader: "order" }))));
  assert.ok(isRejected(read(formats.header({ producer: "shop", idHeader: "order" }))));
});
