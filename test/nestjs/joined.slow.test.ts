import "reflect-metadata";
import assert from "node:assert/strict";
import test from "node:test";
import { Injectable, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { defineConsumer, type Message } from "../../src/index.ts";
import { joined } from "../../src/joined.ts";
import { ConsumerModule, ConsumerService, injected } from "../../src/nestjs.ts";
import { fail, messageOf, openScene } from "../orm/joined/scene.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { resultOf } from "../support/failed-call.ts";

for (const client of ["Prisma 7", "Drizzle on pg"]) {
  test(`a provider writes in its message's transaction if the module's orm is a joined client of ${client}`, async (t) => {
    const { pool, orm, schema, write, takeRows } = await openScene(t, client, joined);
    @Injectable()
    class Orders {
      async place({ id }: Message): Promise<void> {
        await write(id);
        if (id === "bad") fail();
      }
    }
    const routes = { orders: { handler: injected(Orders, "place") } };
    const consumer = defineConsumer({ name: "shop", pool, schema, routes });
    @Module({ imports: [ConsumerModule.forRoot({ consumer, orm, run: false })], providers: [Orders] })
    class App {}
    const app = await NestFactory.createApplicationContext(App, { logger: false, abortOnError: false });
    onTestEnd(t, () => app.close());

    const route = app.get<ConsumerService>(ConsumerService).consumer.route("orders");
    const outcomes: string[] = [];
    for (const id of ["good", "good", "bad"])
      outcomes.push((await route.process(messageOf(id)).catch(resultOf)).outcome);
    assert.deepEqual(outcomes, ["applied", "duplicate", "failed"]);
    assert.deepEqual(await takeRows(), ["good"]);
  });
}
