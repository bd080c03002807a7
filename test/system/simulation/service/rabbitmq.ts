import { connect } from "amqplib";
import type { OpenBroker } from "./sources.ts";

export const open: OpenBroker = async (product, url, identity) => (queue) =>
  product.rabbitmq.rabbitmq({ client: () => connect(url), queue, identity, queueFacts: { type: "classic" } });
