// Repeats events on node:diagnostics_channel. Those with other facts are published where they happen: see `toChannel`.
import { channel } from "node:diagnostics_channel";
import { codeOf } from "../errors.ts";
import { mirror, subscribe } from "../observe/events.ts";
import { toChannel } from "../observe/to-channel.ts";

const ofInbox = ["begun", "claimed", "taken", "handled", "committed", "outcome", "settled", "store"] as const;
const ofRelay = ["relay-taken", "relay-settled", "relay-destination", "relay-store"] as const;

for (const event of [...ofInbox, ...ofRelay])
  mirror(event, channel(`transactional-inbox:${event.replace("-", ":")}`));

subscribe("rolled-back", (facts) =>
  toChannel("transactional-inbox:rolled-back", { ...facts, code: codeOf(facts.error) }),
);
