import assert from "node:assert/strict";
import test from "node:test";
import * as fc from "fast-check";
import type { AmqplibChannel } from "../../../src/brokers/rabbitmq/amqplib.ts";
import type { AmqpMessage } from "../../../src/rabbitmq.ts";
import { AckTracker, type UnackedMessage } from "../../../src/brokers/rabbitmq/ack-tracker.ts";

interface Tagged {
  readonly fields: { readonly deliveryTag: number };
}

/** A broker's side of a channel: closes it, as RabbitMQ does, for a tag that it does not know. */
function brokerChannel(): {
  readonly channel: AmqplibChannel;
  readonly open: Set<number>;
  readonly acked: number[];
  readonly back: number[];
  frames: number;
  dead: boolean;
} {
  const open = new Set<number>();
  const acked: number[] = [];
  const back: number[] = [];
  const take = (tag: number, into: number[]): void => {
    if (!open.delete(tag)) throw new Error(`PRECONDITION_FAILED - unknown delivery tag ${tag}`);
    into.push(tag);
  };
  const state = {
    ...{ open, acked, back, frames: 0, dead: false },
    channel: {
      ack({ fields: { deliveryTag: tag } }: Tagged, upTo = false) {
        if (state.dead) throw new Error("the channel is closed");
        state.frames++;
        for (const other of upTo ? [...open].filter((one) => one < tag) : []) take(other, acked);
        take(tag, acked);
      },
      nack({ fields: { deliveryTag: tag } }: Tagged, upTo?: boolean, requeue?: boolean) {
        assert.deepEqual([upTo, requeue], [false, true]);
        if (state.dead) throw new Error("the channel is closed");
        take(tag, back);
      },
    } as AmqplibChannel,
  };
  return state;
}

const still = (): number => 0;

const message = (tag: number, bytes = 10): AmqpMessage => ({
  ...{ tag, redelivered: false, exchange: "", routingKey: "q", properties: {} },
  body: new Uint8Array(bytes),
});

test("whatever the order, each delivery is acknowledged or given back once, and what is open stays open", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.integer({ min: 1, max: 3 }), fc.boolean()), { minLength: 1, maxLength: 60 }),
      fc.iterator(fc.nat(1_000)),
      fc.nat(5),
      (plan, picks, leaveOpen) => {
        const broker = brokerChannel();
        const settledOnes: number[] = [];
        let time = 0;
        const tracker = new AckTracker(
          broker.channel,
          () => time,
          ({ tag }) => settledOnes.push(tag),
        );
        const work: (() => void)[] = [];
        for (const [i, [parts, again]] of plan.entries()) {
          broker.open.add(i + 1);
          const delivery = tracker.add(message(i + 1), parts);
          // One of its messages is to come again: so is the whole of it.
          for (let part = 0; part < parts; part++)
            work.push(() => tracker.settle(delivery, again && part === 0));
        }
        const open = new Set<number>();
        while (work.length > leaveOpen) {
          time += picks.next().value!;
          const [next] = work.splice(picks.next().value! % work.length, 1);
          next!();
          if (picks.next().value! % 4 === 0) assert.equal(tracker.flush(picks.next().value! % 2 === 0), 0);
        }
        tracker.flush(true);
        for (const tag of broker.open) open.add(tag);
        assert.equal(tracker.count, open.size);
        assert.equal(tracker.bytes, open.size * 10);
        assert.equal(new Set(settledOnes).size, settledOnes.length);
        assert.equal(settledOnes.length + open.size, plan.length);
        for (const tag of broker.acked)
          assert.ok(!plan[tag - 1]![1], `${tag} was acknowledged and is to come again`);
        for (const tag of broker.back) assert.ok(plan[tag - 1]![1]);
      },
    ),
  );
});

test("a run of finished deliveries takes one frame", () => {
  const broker = brokerChannel();
  const tracker = new AckTracker(broker.channel, still, () => undefined);
  const list = Array.from({ length: 100 }, (_, i) => {
    broker.open.add(i + 1);
    return tracker.add(message(i + 1), 1);
  });
  for (const delivery of list.slice(0, 99).reverse()) tracker.settle(delivery, false);
  tracker.flush(true);
  assert.equal(broker.frames, 1);
  assert.deepEqual([...broker.open], [100]);
});

test("what is done waits for those before it and leaves with them, for as long as those move on", () => {
  const broker = brokerChannel();
  let time = 0;
  const tracker = new AckTracker(
    broker.channel,
    () => time,
    () => undefined,
  );
  const list = Array.from({ length: 1_000 }, (_, i) => {
    broker.open.add(i + 1);
    return tracker.add(message(i + 1), 1);
  });
  const settle = (...tags: number[]): void => tags.forEach((tag) => tracker.settle(list[tag - 1]!, false));
  settle(900, 3, 4, 2);
  assert.equal(tracker.flush(false), 0);
  assert.deepEqual([broker.frames, tracker.unsent, tracker.count], [0, 4, 1_000]);
  settle(1);
  tracker.flush(false);
  assert.deepEqual([broker.frames, broker.acked, tracker.unsent], [1, [1, 2, 3, 4], 1]);
  // A quarter of a millisecond for each that is unsettled.
  time = 248;
  settle(7);
  tracker.flush(false);
  assert.deepEqual([broker.frames, tracker.unsent], [1, 2]);
  time = 250;
  tracker.flush(false);
  assert.deepEqual([broker.acked.slice(4), tracker.unsent, tracker.count], [[7, 900], 0, 994]);
  settle(8);
  tracker.flush(false);
  assert.equal(tracker.unsent, 0, "the fifth is stuck, so the others do not wait for it");
  // However fast they move on, nothing waits for longer than two seconds.
  settle(1_000);
  for (let tag = 5; tag < 100; tag++) {
    settle(tag);
    tracker.flush(false);
    assert.equal(broker.acked.includes(1_000), time >= 2_250, `${time} ms`);
    time += 50;
  }
});

test("of a few unsettled ones each is acknowledged at once, and what waits is, when all are asked for", () => {
  const broker = brokerChannel();
  const tracker = new AckTracker(broker.channel, still, () => undefined);
  const take = (tag: number): UnackedMessage => {
    broker.open.add(tag);
    return tracker.add(message(tag), 1);
  };
  const list = Array.from({ length: 10 }, (_, i) => take(i + 1));
  tracker.settle(list[8]!, false);
  tracker.settle(list[5]!, false);
  tracker.flush(false);
  assert.deepEqual([broker.acked, tracker.unsent, tracker.count], [[6, 9], 0, 8]);
  for (let tag = 11; tag <= 100; tag++) list.push(take(tag));
  tracker.settle(list[98]!, false);
  tracker.settle(list[49]!, false);
  tracker.flush(false);
  assert.deepEqual([broker.acked.length, tracker.unsent], [2, 2]);
  tracker.flush(true);
  assert.deepEqual([broker.acked, tracker.unsent, tracker.count], [[6, 9, 50, 99], 0, 96]);
});

test("a delivery that the client lost is given back instead of staying unsettled for ever", () => {
  const broker = brokerChannel();
  const tracker = new AckTracker(broker.channel, still, () => undefined);
  for (const tag of [1, 2, 3, 4]) broker.open.add(tag);
  tracker.add(message(1), 1);
  tracker.add(message(4), 1);
  assert.deepEqual(broker.back, [2, 3]);
});

test("what cannot be sent is counted and never sent later", () => {
  const broker = brokerChannel();
  const tracker = new AckTracker(broker.channel, still, () => undefined);
  for (const tag of [1, 2]) broker.open.add(tag);
  const [a, b] = [tracker.add(message(1), 1), tracker.add(message(2), 1)];
  tracker.settle(a, false);
  broker.dead = true;
  assert.equal(tracker.flush(true), 1);
  assert.ok(!tracker.alive);
  broker.dead = false;
  tracker.settle(b, true);
  assert.equal(tracker.flush(true), 1);
  assert.deepEqual([broker.acked, broker.back], [[], []]);
});
