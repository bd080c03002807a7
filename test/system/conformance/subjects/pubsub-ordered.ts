import { formats } from "../../../../src/index.ts";
import { pubsub } from "../../../../src/pubsub.ts";
import type { Source } from "../../../../src/inbox/source.ts";
import { localPubsub } from "../../../support/pubsub-client.ts";
import type { Subject } from "../subject.ts";
import { openSubscription, type PubsubConfig } from "./pubsub-place.ts";

/** A subscription with message ordering: a key's messages in their order, with any number of consumers. */
export const subject: Subject = {
  name: "pubsub (ordered)",
  module: import.meta.filename,
  order: "always",
  open: (t, needs) => openSubscription(t, needs, true),
};

export const makeSource = ({ apiEndpoint, subscription }: PubsubConfig): Source =>
  pubsub({
    client: localPubsub(apiEndpoint),
    subscription,
    identity: formats.header({ idHeader: "id", producer: "shop" }),
  });
