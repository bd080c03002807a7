// A preset for Mollie's classic webhook: `mollie({ secret })`, where `secret` is your API key.
//
// That webhook is not signed. It posts only `id=tr_…`, with the same id whenever the payment, a refund or a
// chargeback changes. If that were the message's id, every change after the first would count as a duplicate.
// So the format asks Mollie's API for the payment, and makes a message of each state that it finds, such as
// `tr_1:paid` and `re_1:refunded`. A forged request can only make it ask again.
import { formats } from "transactional-inbox";
import { defineSender } from "transactional-inbox/senders";

const api = process.env.MOLLIE_API ?? "https://api.mollie.com";

interface Thing {
  resource: "payment" | "refund" | "chargeback";
  id: string;
  status?: string;
  amount: { value: string; currency: string };
  _embedded?: { refunds?: Thing[]; chargebacks?: Thing[] };
}

const paymentIdOf = (body: Uint8Array | string | null) =>
  /^id=(tr_\w+)$/.exec(Buffer.from(body ?? "").toString())?.[1];

export const mollie = defineSender({
  name: "mollie",
  verify: ({ body }) => paymentIdOf(body) !== undefined,
  format: ({ secret, producer = "mollie" }) =>
    formats.custom(async ({ body }) => {
      const key = paymentIdOf(body);
      if (key === undefined) throw new Error("The body has no id of a payment.");
      const response = await fetch(`${api}/v2/payments/${key}?embed=refunds,chargebacks`, {
        headers: { authorization: `Bearer ${secret}` },
        signal: AbortSignal.timeout(5_000),
      });
      if (response.status === 404) return { ignore: "an unknown payment" };
      // An error with `retryable: true` gives 503, so Mollie calls again when its API is back.
      if (!response.ok)
        throw Object.assign(new Error(`Mollie answered ${response.status}.`), { retryable: true });
      const payment = (await response.json()) as Thing;
      const { refunds = [], chargebacks = [] } = payment._embedded ?? {};
      return [payment, ...refunds, ...chargebacks].map(({ resource, id, status = "created", amount }) => ({
        producer,
        id: `${id}:${status}`,
        key,
        type: `${resource}.${status}`,
        payload: JSON.stringify({ id, paymentId: key, amount }),
      }));
    }),
  contentType: "application/x-www-form-urlencoded",
  deliveredStatus: 200,
  repeats: true,
  timeoutMs: 15_000,
});
