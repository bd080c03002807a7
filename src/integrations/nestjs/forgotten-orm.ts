import type { DiscoveryService } from "@nestjs/core";
import { invalidOption, type InboxError, unlessThrown } from "../../errors.ts";
import { kindOf } from "../../orm/orm.ts";

/** The first provider that is an ORM. */
export const findOrm = (discovery: DiscoveryService): object | undefined =>
  discovery
    .getProviders()
    .map(({ instance }) => instance as object)
    .find(isOrm);

/** Some providers are proxies that work only during a request. */
const isOrm = (instance: object): boolean => unlessThrown(() => kindOf(instance)?.isOrm(instance)) === true;

/** The error for an application that has an ORM, and has not said whether its handlers write through it. */
export const forgottenOrm = (consumer: string, orm: object): InboxError =>
  invalidOption(
    `The application uses ${kindOf(orm)!.name}, but the consumer "${consumer}" has no orm. What a handler writes through it would not commit with the message, and could be applied twice. ` +
      "Inject it, as docs/advanced/nestjs.md shows: ConsumerModule.forRootAsync({ inject: [YourOrm], useFactory: (orm) => ({ consumer, orm }) }). " +
      "If no handler writes to this database through it, add orm: false to the module's options.",
  );
