import { again, defineConsumer, effectResult, refused, sent } from "../../../src/index.ts";
import { transaction, undone } from "../../../src/store/connection.ts";
import { reportArrived } from "../../../src/store/effects/result-messages.ts";
import { fateOf } from "../../../src/store/quarantine/fate.ts";
import { unansweredIds } from "../../../src/store/quarantine/unanswered.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import type { Operations } from "./message-operations.ts";

const ann = { by: "ann", why: "a test" };
const payouts = { destination: "payouts" };
const later = () => again(new Error("No answer."), { ambiguous: true, afterMs: 600_000 });

export const resultOperations: Operations = {
  "end effects with their results": async ({ store, schema, pool, admin, column }) => {
    const fates: string[] = [];
    const consumer = defineConsumer({
      name: "payer",
      schema,
      pool: store.driver.pool as never,
      logger: keepLog().logger,
      routes: {
        orders: {
          handler(_, { outbox }) {
            for (const id of ["paid", "refused", "cancelled", "expired"])
              outbox.send({ destination: "payouts", id, key: id, json: {} });
          },
        },
        failed: { handler() {} },
        settled: { validate: effectResult(), handler: ({ data }) => void fates.push(data.outcome) },
      },
      destinations: {
        payouts: {
          resultRoute: "settled",
          failureRoute: "failed",
          deliver: ({ id }) => (id === "paid" ? sent({ id }) : id === "refused" ? refused("no") : later()),
        },
      },
    });
    const count = async (rows: string) => (await pool.query(`select from ${rows}`)).rowCount;
    await consumer.route("orders").process({ producer: "web", id: "order", json: {} });
    // Not runDue, which would also wait for the cleanup of large tables.
    await consumer.start({ port: false, signals: false });
    await until(async () => (await count("attempt where queue = '>payouts'")) === 4);
    await admin.cancel({ ...payouts, producer: "payer", id: "cancelled" }, ann);
    await pool.query(
      "update waiting set expires_at = now() where queue = '>payouts' and message_id = 'expired'",
    );
    await admin.retryNow(payouts, ann);
    await until(async () => (await admin.countQuarantine(payouts)) === 3);
    const [position] = await column(
      "select position from waiting where queue = '>payouts' and message_id = 'expired'",
    );
    await transaction(store, async (tx) => undone(await reportArrived(tx, String(position), "{}")));
    await unansweredIds(store, payouts, { kind: "discard" });
    // An effect that has certainly not arrived needs no answer, so its fate asks for the result route.
    await pool.query(
      "update waiting set expires_at = now() where queue = '>payouts' and message_id = 'refused'",
    );
    const [entry] = await admin.listQuarantine({ ...payouts, messageId: "refused" });
    const fate = await fateOf(store, entry!.id);
    // The SQL function has the last word, as it has for a command of the previous release.
    await column(
      `select decide(0, 'discard', '{${(await admin.listQuarantine(payouts)).map(({ id }) => id).join()}}')::text`,
    );
    await until(async () => fates.length === 2 && (await count("waiting where queue = 'payer'")) === 0);
    await consumer.close();
    return [fates.sort(), fate?.hasResultRoute, await admin.countQuarantine(payouts)];
  },
};
