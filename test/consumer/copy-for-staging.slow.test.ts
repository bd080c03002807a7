import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { defineConsumer, sent, type MessageHandler } from "../../src/index.ts";
import { runInbox } from "../cli/run-inbox.ts";
import { until } from "../support/wait.ts";
import { message, quietly, shop } from "./support.ts";

const guide = readFileSync(new URL("../../docs/operations/failover.md", import.meta.url), "utf8");
const block = /## Copy production to staging[^]*?```sh\n([^]*?)```/.exec(guide)![1]!;
const [pause, cancel] = [...block.matchAll(/^inbox (.*)$/gm)].map(([, line]) =>
  [...line!.matchAll(/"(.*?)"|\S+/g)].map(([word, quoted]) => quoted ?? word),
);

const handler: MessageHandler = ({ id }, { outbox }) =>
  void outbox.send({ destination: "email", id, json: {} });

test("after the guide's step for a copy, staging sends only its own effects", async (t) => {
  const { url, pool, options, closing } = await shop(t);
  const mails: string[] = [];
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: { orders: { handler } },
      destinations: { email: ({ id }) => (mails.push(id), sent()) },
    }),
  );
  const inbox = async (args: readonly string[]): Promise<void> => {
    const { code, stderr } = await runInbox(args, { env: { DATABASE_URL: url } });
    assert.equal(code, 0, stderr);
  };
  const orders = consumer.route("orders");
  await orders.process(message("applied in production"));
  await orders.accept(message("waiting in production"));

  await inbox(pause!);
  await inbox(cancel!);
  await consumer.start(quietly);
  await until(async () => (await pool.query("select from inbox.message")).rowCount === 2);
  await inbox(cancel!);
  await inbox(["resume", "--destination", "email", "--why", "staging"]);
  await orders.process(message("staging"));
  await until(() => mails.includes("staging"));
  await consumer.close();
  assert.deepEqual(mails, ["staging"]);
  assert.equal((await pool.query("select from inbox.waiting")).rowCount, 0);
});
