// Only the service needs this entry point, so it is not in product.ts.
import { pubsub } from "transactional-inbox/pubsub";
import { localPubsub } from "../../../support/pubsub-client.ts";
import type { OpenBroker } from "./sources.ts";

export const open: OpenBroker = async (_product, { brokerUrl }) => {
  const client = localPubsub(brokerUrl);
  return (subscription, identity) => pubsub({ client, subscription, identity });
};
