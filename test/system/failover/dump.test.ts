import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import test from "node:test";
import { promisify } from "node:util";
import type pg from "pg";
import { createAdmin, defineConsumer, migrate, postgres, quarantine } from "../../../src/index.ts";
import { sent, type Effect } from "../../../src/relay.ts";
import { openQueue } from "../../brokers/queues.ts";
import { recordEffect } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { requireOrSkip } from "../../support/require-or-skip.ts";
import { TestRoute } from "../../support/route.ts";
import { startTestServer } from "../../support/server.ts";
import { until } from "../../support/wait.ts";
import * as rabbitmq from "../conformance/subjects/rabbitmq-amqplib.ts";

/** `pg_dump` refuses a server that is newer than itself, so the move begins on the oldest one. `.ci/run` installs it. */
const oldest = "14";

async function copy(from: string, to: string): Promise<void> {
  const script = 'pg_dump "$1" | psql --no-psqlrc --quiet --set ON_ERROR_STOP=1 "$2"';
  await promisify(execFile)("bash", ["-o", "pipefail", "-c", script, "copy", from, to]);
}

test("after a move with pg_dump as in docs/operations/upgrading.md, copies are duplicates and all that waited goes on", async (t) => {
  const hasOldest = existsSync(new URL(`../../../.cache/postgres-${oldest}`, import.meta.url));
  const hasDump = spawnSync("pg_dump", ["--version"]).status === 0;
  if (!requireOrSkip(t, hasOldest && hasDump, `pg_dump or PostgreSQL ${oldest} is not installed`)) return;
  const queue = await openQueue(t, rabbitmq);
  if (queue === undefined) return;
  const from = await startTestServer({}, "password", oldest);
  onTestEnd(t, () => from.stop());
  const to = await ownServer(t);
  const [old, moved] = [await testPool(t, { url: from.url }), await testPool(t, { url: to.url })];
  await migrate(old);
  await old.query("create table applied (message_id text not null)");
  const { logger } = keepLog();
  const inboxOn = (pool: pg.Pool) => new TestRoute({ store: postgres(pool), consumer: "accounting", logger });
  const message = (id: string) => ({ producer: "shop", id, key: id, payload: "{}" });

  await queue.publish(["1"]);
  await using before = inboxOn(old).run(await queue.source(), recordEffect);
  await until(() => before.stats().settled === 1);
  await before.stop();
  await inboxOn(old).accept(message("waits"));
  await inboxOn(old).process(message("rejected"), () => quarantine("not yet"));
  await inboxOn(old).process(
    message("mails"),
    (_, { outbox }) => void outbox.send({ destination: "mail", payload: "hello" }),
  );
  await queue.publish(["1", "2"]);

  await copy(from.url, to.url);

  const store = postgres(moved);
  const admin = createAdmin({ store });
  const [entry] = await admin.listQuarantine();
  await admin.decide("retry", entry!.id, { by: "ann", why: "a test" });
  await inboxOn(moved).work(recordEffect, { untilDrained: true }).finished;
  await using after = inboxOn(moved).run(await queue.source(), recordEffect);
  await until(() => after.stats().settled === 2);
  const { rows } = await moved.query<{ id: string }>("select message_id as id from applied order by 1");
  assert.deepEqual(
    rows.map(({ id }) => id),
    ["1", "2", "rejected", "waits"],
  );

  const mails: (string | null)[] = [];
  const mail = (effect: Effect) => (mails.push(effect.text()), sent());
  await using sender = defineConsumer({ name: "accounting", pool: moved, logger, destinations: { mail } });
  await sender.start({ port: false, signals: false });
  await until(() => mails.length > 0);
  assert.deepEqual(mails, ["hello"]);
});
