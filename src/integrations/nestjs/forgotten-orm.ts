import type { DiscoveryService } from "@nestjs/core";
import { invalidOption, type InboxError } from "../../errors.ts";
import { kindOf } from "../../orm/orm.ts";

/** The first provider that is an ORM. */
export const findOrm = (discovery: DiscoveryService): object | undefined =>
  discovery
    .getProviders()
    .map(({ instance }) => instance as object)
    .find(isOrm);

function isOrm(instance: object): boolean {
  try {
    return kindOf(instance)?.isOrm(instance) === true;
  } catch {
    // Some providers are proxies that work only during a request.
    return false;
  }
}

/** The error for an application that has an ORM, and has not said whether its handlers write through it. */
export const forgottenOrm = (consumer: string, orm: object): InboxError =>
  invalidOption(
    `The application uses ${kindOf(orm)!.name}, but the consumer "${consumer}" has no orm. What a handler writes through it would not commit with the message, and could be applied twice. ` +
      "Inject it, as docs/advanced/nestjs.md shows: ConsumerModule.forRootAsync({ inject: [YourOrm], useFactory: (orm) => ({ consumer, orm }) }). " +
      "If no handler writes to this database through it, add orm: false to the module's options.",
  );
