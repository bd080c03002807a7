import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { defineConsumer, doctor, type RouteDefinition, type Source } from "../../src/index.ts";
import type { Intake } from "../../src/inbox/source.ts";
import { books, message, quietly, shop } from "../consumer/support.ts";
import { memoryBroker } from "../inbox/many-schemas/support.ts";
import { gate, until } from "../support/wait.ts";

const failing = (code: string): Error => Object.assign(new Error(`connect ${code}`), { code });

async function shopWith(t: TestContext, source: NonNullable<RouteDefinition["source"]>) {
  const at = await shop(t);
  const routes = { orders: { source, handler: books("orders") } };
  const consumer = at.closing(defineConsumer({ ...at.options, routes }));
  const finding = async (): Promise<string> => {
    const found = (await doctor(at.store)).find(({ code }) => code === "source-stalled");
    return found === undefined ? "" : `${found.problem} ${found.fix}`;
  };
  return { ...at, consumer, finding };
}

describe("a source that starts late", { concurrency: true }, () => {
  test("while the source function hangs, stored messages go on, and the source is read once it returns", async (t) => {
    const [broker, answers] = [memoryBroker(), gate()];
    const { consumer, booked, finding } = await shopWith(t, () => answers.opened.then(() => broker.source));
    const service = await consumer.start(quietly);
    assert.equal((await service.health()).status, "degraded");
    await consumer.route("orders").accept(message("stored"));
    assert.deepEqual(await booked(1), ["orders: stored"]);
    assert.match(await until(finding, Boolean), /route orders of "shop".*did not answer.*broker runs/);

    answers.open();
    await until(service.health, ({ status }) => status === "ok");
    broker.send([message("new")]);
    await consumer.route("orders").accept(message("later"));
    assert.deepEqual((await booked(3)).sort(), ["orders: later", "orders: new", "orders: stored"]);
    await until(finding, (text) => text === "");
  });

  test("after silence, neither a refused connection nor a refusal stops the service, and each try is closed", async (t) => {
    const [broker, answers] = [memoryBroker(), gate()];
    const counts = { made: 0, closed: 0 };
    let isMissing = true;
    const { consumer, booked, finding } = await shopWith(t, (_, { onClose }): Source => {
      const number = ++counts.made;
      onClose(() => counts.closed++);
      async function start(intake: Intake): Promise<void> {
        await answers.opened;
        if (number === 1) throw failing("ECONNREFUSED");
        if (isMissing) throw new Error("There is no queue timeouts.");
        await broker.source.start(intake);
      }
      return { ...broker.source, start, close: async () => undefined };
    });
    const service = await consumer.start(quietly);
    answers.open();
    assert.match(await until(finding, (text) => text.includes("no queue")), /Correct what the error names/);
    const { status, runs } = await service.health();
    assert.deepEqual([status, runs["orders"]!.status], ["degraded", "stalled"]);
    await consumer.route("orders").accept(message("stored"));
    await booked(1);

    isMissing = false;
    await until(service.health, (health) => health.status === "ok");
    broker.send([message("new")]);
    assert.deepEqual(await booked(2), ["orders: stored", "orders: new"]);
    assert.equal(counts.closed, counts.made - 1);
  });

  test("a late source whose first read is refused fails only its route", async (t) => {
    const answers = gate();
    const { consumer, finding } = await shopWith(t, () => ({
      ...memoryBroker().source,
      start: async (intake) => void (await answers.opened, intake.end(new Error("Permission is denied."))),
    }));
    const service = await consumer.start(quietly);
    answers.open();
    await until(finding, (text) => text.includes("Permission is denied"));
    assert.notEqual((await service.health()).status, "stopping");
    await service.stop();
    assert.doesNotMatch(await finding(), /cannot start/);
  });

  test("a timeout within the wait is tried again, and a refusal ends the start", async (t) => {
    const errors = [failing("ETIMEDOUT"), failing("ENOTFOUND")];
    const { consumer } = await shopWith(t, () => Promise.reject(errors.shift()!));
    await assert.rejects(consumer.start(quietly), { code: "ENOTFOUND" });
  });

  test("closing the consumer ends the wait, and closes a source that arrives afterwards", async (t) => {
    const [asked, answers, closed] = [gate(), gate(), gate()];
    const { consumer } = await shopWith(t, async () => {
      asked.open();
      await answers.opened;
      return { ...memoryBroker().source, start: () => assert.fail(), close: async () => closed.open() };
    });
    const starting = consumer.start({ port: 0, host: "127.0.0.1", signals: false });
    await asked.opened;
    await consumer.close();
    assert.equal((await starting).port, undefined);
    answers.open();
    await closed.opened;
  });
});
