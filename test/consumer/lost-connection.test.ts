import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { defineConsumer, type MessageHandler } from "../../src/index.ts";
import { until } from "../support/wait.ts";
import { books, message, quietly, shop } from "./support.ts";

/** A handler that loses its connection at its first call, and is `then` after that. */
function losesOnce(then: MessageHandler): MessageHandler {
  let wasCut = false;
  return async (received, context) => {
    if (wasCut) return then(received, context);
    wasCut = true;
    return void (await context.tx.query("select pg_terminate_backend(pg_backend_pid())"));
  };
}

// The report has one connection. With two, a witness would take the last one.
for (const max of [6, 2])
  test(`messages that have lost their connections neither wait for another route nor stop it, with a pool of ${max}`, async (t) => {
    const { options, closing, url, booked } = await shop(t);
    let endReport: (() => void) | undefined;
    const report = () => new Promise<void>((end) => (endReport = end));
    const routes = {
      reports: { handler: max === 2 ? report : losesOnce(report), handlerTimeoutMs: 300_000 },
      stock: { handler: losesOnce(books("stock")) },
      prices: { handler: losesOnce(books("prices")) },
      payments: { handler: books("payments") },
    };
    const pool = () => new pg.Pool({ connectionString: url, max }).on("error", () => undefined);
    const consumer = closing(defineConsumer({ ...options, pool, routes }));
    await consumer.start(quietly);
    try {
      await consumer.route("reports").accept(message("r", "report"));
      await until(() => endReport, Boolean);
      await consumer.route("stock").accept(message("s", "stock"));
      await consumer.route("prices").accept(message("p", "prices"));
      assert.deepEqual((await booked(2)).sort(), ["prices: p", "stock: s"]);
      await consumer.route("payments").accept(message("m", "payment"));
      assert.equal((await booked(3))[2], "payments: m");
    } finally {
      endReport?.();
    }
  });
