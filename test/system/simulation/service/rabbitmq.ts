import { connect } from "amqplib";
import { deliveryLimit } from "../protocol.ts";
import type { OpenBroker } from "./sources.ts";

export const open: OpenBroker =
  async (product, { brokerUrl, setup }) =>
  (queue, identity) =>
    product.rabbitmq.rabbitmq({
      client: () => connect(brokerUrl),
      queue,
      identity,
      ...(setup.queue === "quorum" ? {} : { queueFacts: { type: "classic" } }),
      ...(setup.allowsDrops === true && { queueFacts: { type: "quorum", deliveryLimit }, allowDrops: true }),
    });
