// A NestJS application that applies payments from a RabbitMQ queue, and answers health checks.
import "reflect-metadata";
import { Controller, Get, Inject, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { HealthCheckService, TerminusModule } from "@nestjs/terminus";
import { TypeOrmModule } from "@nestjs/typeorm";
import { ConsumerModule, ConsumerService, typeormRepositories } from "transactional-inbox/nestjs";
import { DataSource } from "typeorm";
import { Account, Accounts, Booking } from "./accounts.ts";
import consumer from "./consumer.ts";
import { Payments } from "./payments.ts";

@Controller("health")
class HealthController {
  @Inject(HealthCheckService) private readonly health!: HealthCheckService;
  @Inject(ConsumerService) private readonly accounting!: ConsumerService;

  @Get()
  check() {
    return this.health.check([() => this.accounting.health()]);
  }
}

@Module({
  imports: [
    TerminusModule,
    TypeOrmModule.forRoot({ type: "postgres", url: process.env.DATABASE_URL!, entities: [Account, Booking] }),
    TypeOrmModule.forFeature([Account, Booking]),
    ConsumerModule.forRootAsync({
      inject: [DataSource],
      // In a handler, injected repositories work in the transaction of its message.
      useFactory: (orm: DataSource) => ({ consumer, orm, around: typeormRepositories(orm) }),
    }),
  ],
  controllers: [HealthController],
  providers: [Accounts, Payments],
})
class AppModule {}

const app = await NestFactory.create(AppModule);
app.enableShutdownHooks();
await app.listen(process.env.PORT ?? 3000);
