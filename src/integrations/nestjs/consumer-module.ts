import { ConfigurableModuleBuilder, Module } from "@nestjs/common";
import { DiscoveryModule, DiscoveryService, ModuleRef } from "@nestjs/core";
import { ConsumerService, type ConsumerModuleOptions } from "./consumer-service.ts";
import { findOrm } from "./forgotten-orm.ts";

const configurable = new ConfigurableModuleBuilder<ConsumerModuleOptions>({
  moduleName: "Consumer",
})
  .setClassMethodName("forRoot")
  .build();

/** Runs a declared consumer with the application. Import it with `forRoot` or `forRootAsync`. */
export class ConsumerModule extends configurable.ConfigurableModuleClass {}

Module({
  imports: [DiscoveryModule],
  providers: [
    {
      provide: ConsumerService,
      inject: [configurable.MODULE_OPTIONS_TOKEN, ModuleRef, DiscoveryService],
      useFactory: (options: ConsumerModuleOptions, app: ModuleRef, discovery: DiscoveryService) =>
        new ConsumerService(options, app, () => findOrm(discovery)),
    },
  ],
  exports: [ConsumerService],
})(ConsumerModule);
