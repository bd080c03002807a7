import { connect } from "amqplib";
import type { OpenBroker } from "./sources.ts";

export const open: OpenBroker =
  async (product, { brokerUrl, setup }) =>
  (queue, identity) =>
    product.rabbitmq.rabbitmq({
      client: () => connect(brokerUrl),
      queue,
      identity,
      ...(setup.queue === "quorum" ? {} : { queueFacts: { type: "classic" } }),
    });
