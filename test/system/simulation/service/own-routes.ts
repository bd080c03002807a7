// The routes that the service's destinations name: for reminders, for effects that end unsent, and for the fates of payouts.
import type { ConsumerDefinition, EffectFate, EndedEffect, Message } from "transactional-inbox";
import { now, schemaOf } from "../protocol.ts";
import type { Application } from "./application.ts";

/** Names an outcome of an effect. */
export const endName = (end: Record<"destination" | "producer" | "id" | "outcome", string>): string =>
  `${end.id} of ${end.producer} to ${end.destination} is ${end.outcome}`;

/** Each handler writes a row with the name of what it has got. */
export function ownRoutesOf({
  product,
  name,
}: Pick<Application, "product" | "name">): ConsumerDefinition["routes"] {
  const { core } = product;
  const routeFor = (nameOf: (message: Message) => string) => ({
    // The consumer's `versions()` reads the payloads of the other routes.
    protect: core.ids(),
    handler: (message: Message) =>
      core.statement(`insert into ${schemaOf(name, message.tenant)}.followed (name, at) values ($1, $2)`, [
        nameOf(message),
        now(),
      ]),
  });
  return {
    remind: routeFor(({ id }) => id),
    settled: {
      ...routeFor((message) => {
        const fate = message.json() as EffectFate<{ readonly of: string }>;
        return `${fate.id} is ${fate.outcome === "sent" ? `paid as ${fate.result.of}` : fate.outcome}`;
      }),
      validate: core.effectResult(),
    },
    unsent: routeFor((message) =>
      endName({ ...(message.json() as EndedEffect), producer: message.producer.replace(/^.*?@/, "") }),
    ),
  };
}

/** The type of a payout. */
export type PayoutKind =
  "paid" | "wrong" | "late" | "refused" | "paid-in-doubt" | "lost-in-doubt" | "postponed";

/** The destinations that need these routes. */
export const ownDestinationsOf = ({ core }: Application["product"]): ConsumerDefinition["destinations"] => ({
  remind: { route: "remind" },
  payouts: {
    resultRoute: "settled",
    deliver({ id, type = "" }) {
      // An answer that is not valid leaves an effect in doubt, and sends it to quarantine at once.
      if (type.endsWith("-in-doubt")) return "perhaps" as never;
      return type === "refused"
        ? core.refused(new Error("There is no such account."))
        : core.sent({ of: id });
    },
  },
});
