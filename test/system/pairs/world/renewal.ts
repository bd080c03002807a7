// A customer has missed three webhooks of one key, and the operator gives them a new lifetime.
import type { Event } from "../lists/entry.ts";
import { requestElsewhere } from "./wrong-mails.ts";

const destination = "customers";
const ids = ["first", "second", "third"];

export const renewal: Event = {
  async prepare(world) {
    await requestElsewhere(
      world,
      ids.map((id) => ({ id, destination, tenant: "acme", key: "plan", json: {}, lifetimeMs: 0 })),
    );
    await world.fleet.drain();
  },
  command(world) {
    const inSchema = world.has("many-schemas") ? ["--schema", world.schemas.at(-1)!] : [];
    const filter = ["--destination", destination, "--tenant", "acme", ...inSchema];
    return world.operator.untilDone(
      "history",
      "resend",
      ...filter,
      "--renew",
      "300d",
      "--at-most",
      "3",
      "--why",
      "back",
    );
  },
  async finally({ journal, oracle }) {
    const arrived = [...new Set(journal.renewed)].join();
    if (arrived !== ids.join())
      oracle.fail("a resend sends the same again", `the renewal brought: ${arrived}`);
  },
};
