// A NestJS application that applies payments from a RabbitMQ queue, and answers health checks.
import "reflect-metadata";
import { Controller, Get, Inject, Injectable, Module, type OnApplicationShutdown } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { HealthCheckService, TerminusModule } from "@nestjs/terminus";
import { TypeOrmModule } from "@nestjs/typeorm";
import { connect } from "amqplib";
import pg from "pg";
import { postgres } from "transactional-inbox";
import { Inboxes, InboxModule, typeormRepositories } from "transactional-inbox/nestjs";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { DataSource } from "typeorm";
import { Account, Accounts, Booking } from "./accounts.ts";
import { Payments } from "./payments.ts";

@Injectable()
class Database implements OnApplicationShutdown {
  readonly pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
  // Nest calls this after the last handler has ended.
  onApplicationShutdown = () => this.pool.end();
}

@Module({ providers: [Database], exports: [Database] })
class DatabaseModule {}

@Controller("health")
class HealthController {
  @Inject(HealthCheckService) private readonly health!: HealthCheckService;
  @Inject(Inboxes) private readonly inboxes!: Inboxes;

  @Get()
  check() {
    return this.health.check([() => this.inboxes.health()]);
  }
}

@Module({
  imports: [
    TerminusModule,
    TypeOrmModule.forRoot({ type: "postgres", url: process.env.DATABASE_URL!, entities: [Account, Booking] }),
    TypeOrmModule.forFeature([Account, Booking]),
    InboxModule.forRootAsync({
      imports: [DatabaseModule],
      inject: [Database, DataSource],
      useFactory: ({ pool }: Database, orm: DataSource) => ({
        store: postgres(pool),
        orm,
        // In a handler, injected repositories work in the transaction of its message.
        around: typeormRepositories(orm),
        sources: {
          payments: () =>
            rabbitmq({
              client: () => connect(process.env.AMQP_URL!),
              queue: process.env.QUEUE!,
              producer: "payments",
              key: { header: "account" },
            }),
        },
      }),
    }),
  ],
  controllers: [HealthController],
  providers: [Accounts, Payments],
})
class AppModule {}

const app = await NestFactory.create(AppModule);
app.enableShutdownHooks();
await app.listen(process.env.PORT ?? 3000);
