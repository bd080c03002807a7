import { connect, type ChannelModel, type ConfirmChannel, type Options } from "amqplib";
import { randomUUID } from "node:crypto";
import type { TestContext } from "node:test";
import { formats } from "../../../src/index.ts";
import type { FormatChoice } from "../../../src/message/formats/formats.ts";
import { isRejected } from "../../../src/message/message.ts";
import type { Delivery, Intake, RunFacts, Settlement } from "../../../src/inbox/source.ts";
import type { RabbitmqClient, RabbitmqSource } from "../../../src/rabbitmq.ts";
import type { RabbitmqOptions, RabbitmqTiming } from "../../../src/brokers/rabbitmq/rabbitmq-options.ts";
import { rabbitmq } from "../../../src/brokers/rabbitmq/source.ts";
import { service } from "../../support/services/service.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { testIntake } from "../../support/intake.ts";
import { withTuning } from "../../support/tuning.ts";

export { until } from "../../support/wait.ts";

/** The client as a user gives it. */
export const clientOf =
  (url: string): RabbitmqClient =>
  () =>
    connect(url);

/** A queue of one test, and a connection that is not the source's. */
export interface TestQueue {
  readonly queue: string;
  readonly url: string;
  readonly host: string;
  readonly port: number;
  readonly admin: ConfirmChannel;
  /** Resolves when the broker has stored it. */
  publish(body: string | Buffer, options?: Options.Publish): Promise<void>;
  /** Messages that are ready; none of those in some consumer's hand. */
  ready(): Promise<number>;
}

/** `undefined`: there is no broker here, and the test was skipped. */
export async function testQueue(t: TestContext, args: object = {}): Promise<TestQueue | undefined> {
  const facts = await service(t, "rabbitmq");
  return facts === undefined ? undefined : queueAt(t, facts, args);
}

export async function queueAt(
  t: Scope,
  facts: { readonly url: string; readonly host: string; readonly port: number },
  args: object = {},
  queue = `inbox-test-${randomUUID()}`,
): Promise<TestQueue> {
  const connection: ChannelModel = await connect(facts.url);
  connection.on("error", () => undefined);
  onTestEnd(t, () => connection.close().catch(() => undefined));
  const admin = await connection.createConfirmChannel();
  admin.on("error", () => undefined);
  await admin.assertQueue(queue, { durable: true, arguments: args });
  onTestEnd(t, async () => void (await admin.deleteQueue(queue).catch(() => undefined)));
  return {
    ...{ queue, admin, url: facts.url, host: facts.host, port: facts.port },
    async publish(body, options = {}) {
      admin.sendToQueue(queue, Buffer.from(body), { persistent: true, ...options });
      await admin.waitForConfirms();
    },
    ready: async () => (await admin.checkQueue(queue)).messageCount,
  };
}

/** A source under a test's hand: what it delivers waits until the test settles it. */
export interface Driven {
  readonly source: RabbitmqSource;
  readonly warnings: readonly string[];
  /** Resolves when the source has ended by itself. */
  readonly ended: Promise<Error | undefined>;
  /** The next delivery; rejects where none comes in a minute. */
  next(): Promise<Delivery>;
  take(count: number): Promise<Delivery[]>;
  /** Deliveries that nobody took. */
  readonly untaken: number;
  settle(delivery: Delivery, settlement?: Settlement): Promise<void>;
}

const patienceMs = 60_000;

/** What is known of queues of these tests, so that the source has nothing to warn of. */
export const classic = { type: "classic" } as const;

/** Without `identity`, the producer is "shop". */
type DriveOptions = Omit<RabbitmqOptions, "identity"> & {
  readonly identity?: FormatChoice;
  readonly room?: () => number;
  readonly timing?: Partial<RabbitmqTiming>;
};

export async function drive(
  t: Scope,
  { identity, timing, room, ...options }: DriveOptions,
  facts: Partial<RunFacts> = {},
): Promise<Driven> {
  const source = rabbitmq(
    withTuning(
      {
        queueFacts: classic,
        identity: identity ?? formats.rabbitmq({ producer: "shop" }),
        ...options,
      },
      timing,
    ),
  );
  const arrived: Delivery[] = [];
  const warnings: string[] = [];
  const waiting: (() => void)[] = [];
  let end: (error?: Error) => void = () => undefined;
  const ended = new Promise<Error | undefined>((resolve) => (end = resolve));
  const intake: Intake = testIntake(
    {
      async deliver(list) {
        arrived.push(...list);
        for (const look of waiting.splice(0)) look();
      },
      end,
      room,
      warn: (text, cause) => void warnings.push(cause instanceof Error ? `${text}: ${cause.message}` : text),
    },
    facts,
  );
  onTestEnd(t, () => source.close());
  await source.start(intake);
  const next = async (): Promise<Delivery> => {
    const deadline = performance.now() + patienceMs;
    for (;;) {
      const delivery = arrived.shift();
      if (delivery !== undefined) return delivery;
      const left = deadline - performance.now();
      if (left <= 0) throw new Error(`No delivery came. Warnings: ${warnings.join(" | ")}`);
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => {
        timer = setTimeout(resolve, left);
        waiting.push(resolve);
      });
      clearTimeout(timer);
    }
  };
  return {
    ...{ source, warnings, ended, next },
    async take(count) {
      const list: Delivery[] = [];
      while (list.length < count) list.push(await next());
      return list;
    },
    get untaken() {
      return arrived.length;
    },
    settle: (delivery, settlement = { kind: "ack" }) => source.settle([[delivery, settlement]]),
  };
}

export const idOf = ({ received }: Delivery): string | undefined =>
  isRejected(received) ? undefined : received.id;
