import { ConfigurableModuleBuilder, Module } from "@nestjs/common";
import { DiscoveryModule, DiscoveryService, MetadataScanner, Reflector } from "@nestjs/core";
import { findOrm } from "./forgotten-orm.ts";
import { findHandlers } from "./inbox-handler.ts";
import { Inboxes } from "./inboxes.ts";
import type { InboxModuleOptions } from "./options.ts";

const { ConfigurableModuleClass, MODULE_OPTIONS_TOKEN } = new ConfigurableModuleBuilder<InboxModuleOptions>({
  moduleName: "Inbox",
})
  .setClassMethodName("forRoot")
  .build();

/** Runs the methods with `@InboxHandler` of all modules. Import it once, with `forRoot` or `forRootAsync`. */
export class InboxModule extends ConfigurableModuleClass {}

Module({
  imports: [DiscoveryModule],
  providers: [
    {
      provide: Inboxes,
      inject: [MODULE_OPTIONS_TOKEN, DiscoveryService, MetadataScanner, Reflector],
      useFactory: (
        options: InboxModuleOptions,
        discovery: DiscoveryService,
        scanner: MetadataScanner,
        reflector: Reflector,
      ) =>
        new Inboxes(
          options,
          () => findHandlers(discovery, scanner, reflector),
          () => findOrm(discovery),
        ),
    },
  ],
  exports: [Inboxes],
})(InboxModule);
