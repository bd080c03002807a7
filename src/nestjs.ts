// The public face of transactional-inbox/nestjs.
export { ConsumerModule } from "./nestjs/consumer-module.ts";
export {
  ConsumerService,
  type ConsumerHealth,
  type ConsumerModuleOptions,
} from "./nestjs/consumer-service.ts";
export { injected, withProviders } from "./nestjs/injected.ts";
export { InboxHandler, type InboxHandlerOptions } from "./nestjs/inbox-handler.ts";
export { InboxModule } from "./nestjs/inbox-module.ts";
export { Inboxes, type InboxesHealth } from "./nestjs/inboxes.ts";
export { typeormRepositories } from "./orm/typeorm-repositories.ts";
export type { InboxModuleOptions } from "./nestjs/options.ts";
export type { Consumer } from "./consumer/define-consumer.ts";
