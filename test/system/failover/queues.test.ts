import assert from "node:assert/strict";
import test from "node:test";
import { doctor } from "../../../src/doctor/doctor.ts";
import { subscribe } from "../../../src/observe/events.ts";
import { runOf } from "../../inbox/memory-run.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { startReplicas } from "../../support/replicas.ts";
import { until } from "../../support/wait.ts";

const message = (id: string) => ({ producer: "shop", id, payload: "{}" });

test(
  "an asynchronous standby takes over: messages of queues and callers that may be missing are told by their time",
  { timeout: 120_000 },
  async (t) => {
    const replicas = await startReplicas("asynchronous");
    onTestEnd(t, () => replicas.stop());
    const { inbox, inboxWith, store, pool, logged, effects } = await testInbox(
      t,
      { limits: { progressEveryMs: 300 } },
      { url: replicas.url },
    );
    const told: string[] = [];
    onTestEnd(
      t,
      subscribe("lost", ({ consumer }) => void told.push(consumer)),
    );
    const queue = runOf(t, inboxWith({ consumer: "queue" }), recordEffect);
    await queue.deliver([message("1")]);
    await inbox.process(message("1"), recordEffect);
    // So that the standby has this much.
    await until(
      async () => (await pool.query("select from source where history is not null")).rowCount === 2,
    );
    await until(async () => {
      const sql = "select replay_lsn = pg_current_wal_lsn() as same from pg_stat_replication";
      return (await pool.query<{ same: boolean }>(sql)).rows[0]?.same;
    });

    replicas.cutReplication();
    await queue.deliver([message("2")]);
    await inbox.process(message("2"), recordEffect);
    const { rows } = await pool.query<{ at: Date }>(
      "select at from applied where message_id = '2' order by at",
    );
    // The address leads to the new primary, so the old one does no harm.
    await replicas.failOver("left running");
    assert.deepEqual(await effects(), { 1: 2 });

    // A caller hears of the outage, and calls again.
    await until(async () => (await inbox.process(message("3"), recordEffect)).settle === "ack");
    await queue.deliver([message("3")]);
    await until(async () => {
      await inbox.process(message("3"), recordEffect);
      return new Set(told).size === 2;
    });
    const errors = logged.filter((line) => line.startsWith("error: "));
    assert.equal(errors.length, 2, errors.join("\n"));
    for (const consumer of ["accounting", "queue"]) {
      const text = errors.find((line) => line.includes(`--consumer ${consumer} `)) ?? "";
      const [, since = "", to = ""] = /--since (\S+) --until (\S+)/.exec(text) ?? [];
      for (const { at } of rows)
        assert.ok(new Date(since) <= at && at <= new Date(to), `${since} ${at.toISOString()} ${to}`);
    }
    const { lost } = await queue.health();
    assert.ok(lost !== undefined && lost.from < lost.to);

    const [finding] = (await doctor(store)).filter(({ code }) => code === "messages-lost");
    assert.deepEqual(finding?.about, ['"accounting"', '"queue"']);
    for (const command of finding.commands) if (command.endsWith(";")) await pool.query(command);
    assert.ok((await doctor(store)).every(({ code }) => code !== "messages-lost"));
    await queue.stop();
  },
);
