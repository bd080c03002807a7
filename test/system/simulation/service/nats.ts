import { jetstream } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import type { OpenBroker } from "./sources.ts";

export const open: OpenBroker = async (product, { brokerUrl: url, setup }) => {
  const client = jetstream(await connect({ servers: url, maxReconnectAttempts: -1, reconnectTimeWait: 100 }));
  return (stream, identity) =>
    product.nats.nats({
      jetstream: client,
      stream,
      consumer: "service",
      identity,
      ...(setup.allowsDrops === true && { allowDrops: true }),
    });
};
