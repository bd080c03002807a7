import { again, httpDestination } from "../../../src/relay.ts";
import { payment } from "../shop.ts";
import { notNow, type Fill } from "../writer/filling.ts";
import { silentBank } from "../writer/silent-bank.ts";
import { resultOf } from "../../support/failed-call.ts";

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "the keys of two producers with one effect id"({ pool, withOutbox, relayUntil }) {
    const payout = { destination: "payouts", id: "payout", json: 5 };
    for (const producer of ["shop", "refunds"])
      await withOutbox("payouts", (outbox, client) => outbox.send(client, payout), { outbox: { producer } });
    await using bank = await silentBank(pool, "paid_twins");
    await relayUntil(
      { payouts: { via: () => httpDestination({ url: bank.url }) } },
      async () => (await bank.paid()) === 2,
    );
  },
  async "an effect that expired after it may have arrived"({ admin, withOutbox, relayUntil }) {
    const cheque = { destination: "cheques", id: "cheque", json: 5, lifetimeMs: 5_000 };
    await withOutbox("cheques", (outbox, client) => outbox.send(client, cheque));
    await relayUntil(
      { cheques: () => again(new Error("no answer"), { ambiguous: true }) },
      async () => (await admin.countWaiting({ destination: "cheques" })) === 0,
    );
  },
  async "an effect with a delay"({ withOutbox }) {
    const instalment = { destination: "instalments", id: "in-90-days", json: 5, delayMs: 90 * 86_400_000 };
    await withOutbox("instalments", (outbox, client) => outbox.send(client, instalment));
  },
  async "the failed attempts of a message whose sender must deliver it again"({ route }) {
    for (let i = 0; i < 2; i++)
      await route("awaited", { handler: notNow }).process(payment("comes-again")).catch(resultOf);
  },
};
