import { pubsub } from "../../../../src/pubsub.ts";
import { formats } from "../../../../src/index.ts";
import type { Source } from "../../../../src/inbox/source.ts";
import { localPubsub } from "../../../support/pubsub-client.ts";
import type { Subject } from "../subject.ts";
import { openSubscription, type PubsubConfig } from "./pubsub-place.ts";

/** A subscription without ordering keys. Ids and keys are in the body. */
export const subject: Subject = {
  name: "pubsub (unordered)",
  module: import.meta.filename,
  order: "never",
  open: (t, needs) => openSubscription(t, needs, false),
};

export const makeSource = ({ apiEndpoint, subscription }: PubsubConfig): Source =>
  pubsub({
    client: localPubsub(apiEndpoint),
    subscription,
    identity: formats.json({ idPath: "/id", keyPath: "/key", producer: "shop" }),
  });
