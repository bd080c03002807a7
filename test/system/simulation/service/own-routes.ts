// The routes that the service's destinations name: one for reminders, and one for effects that end unsent.
import type { ConsumerDefinition, EndedEffect, Message } from "transactional-inbox";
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
    unsent: routeFor((message) =>
      endName({ ...(message.json() as EndedEffect), producer: message.producer.replace(/^.*?@/, "") }),
    ),
  };
}
