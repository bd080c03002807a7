import type { Delivery, Intake, Source } from "transactional-inbox";
import { now, type Start } from "../protocol.ts";
import type { Product } from "../release.ts";
import { formatOf } from "./application.ts";
import { withRegistry } from "./registry.ts";
import { report } from "./report.ts";

/** Makes the source of a queue. */
export type SourceOf = (queue: string, identity: ReturnType<typeof formatOf>) => Source;

/** Connects to a broker. */
export type OpenBroker = (product: Product, start: Start) => Promise<SourceOf>;

/** The format of all queues. */
export const queueFormatOf = (product: Product, { setup }: Start): ReturnType<typeof formatOf> =>
  withRegistry(product, formatOf(product, setup));

const clients = {
  nats: () => import("./nats.ts"),
  rabbitmq: () => import("./rabbitmq.ts"),
  kafkajs: () => import("./kafka.ts"),
  confluent: () => import("./kafka.ts"),
  pubsub: () => import("./pubsub.ts"),
  sqs: () => import("./sqs.ts"),
};

/** Loads only the client that the setup names. */
export async function openBroker(product: Product, start: Start): ReturnType<OpenBroker> {
  const { open } = await clients[start.setup.broker]();
  return open(product, start);
}

/** Reports what a source delivers and what it is told to acknowledge. It changes nothing. */
export function watched(source: Source): Source {
  const deliveredAt = new WeakMap<Delivery, number>();
  const watchedIntake = (intake: Intake): Intake =>
    overlay(intake, {
      deliver(deliveries) {
        for (const delivery of deliveries) {
          const at = now();
          deliveredAt.set(delivery, at);
          report({ kind: "delivered", text: textOf(delivery), at });
        }
        return intake.deliver(deliveries);
      },
    });
  return overlay(source, {
    start: (intake) => source.start(watchedIntake(intake)),
    settle(settlements) {
      for (const [delivery] of settlements.filter(([, { kind }]) => kind === "ack"))
        report({
          kind: "acknowledged",
          text: textOf(delivery),
          at: now(),
          deliveredAt: deliveredAt.get(delivery) ?? now(),
        });
      return source.settle(settlements);
    },
  });
}

const textOf = ({ received }: Delivery): string => Buffer.from(received.bytes ?? []).toString();

/** Replaces some members, and passes on all others, whichever a release has. */
const overlay = <Target extends object>(target: Target, members: Partial<Target>): Target =>
  new Proxy(members as Target, {
    get(_, name) {
      const value: unknown = Reflect.get(name in members ? members : target, name);
      return typeof value === "function" ? (value.bind(target) as unknown) : value;
    },
  });
