// A preset that lets PayPal's API verify each request: `paypal({ secret, clientId, webhookId })`, where
// `secret` is your client secret. For tests, set PAYPAL_API to https://api-m.sandbox.paypal.com, and capture
// a payment there. The API does not verify the events of PayPal's webhook simulator, so they get 401.
import { formats } from "transactional-inbox";
import { defineSender } from "transactional-inbox/senders";

const api = process.env.PAYPAL_API ?? "https://api-m.paypal.com";

async function ask(path: string, headers: Record<string, string>, body: string | URLSearchParams) {
  const signal = AbortSignal.timeout(5_000);
  const response = await fetch(api + path, { method: "POST", headers, body, signal });
  // Do not catch this error. It gives 503, so PayPal sends the webhook again when its API is back.
  if (!response.ok) throw new Error(`PayPal answered ${response.status}.`);
  return (await response.json()) as Record<string, string>;
}

const names = ["auth_algo", "cert_url", "transmission_id", "transmission_sig", "transmission_time"];

export const paypal = defineSender({
  name: "paypal",
  needs: ["clientId", "webhookId"],
  async verify({ headers, body }, { secret, clientId, webhookId }) {
    const signed = Object.fromEntries(
      names.map((name) => [name, headers.get(`paypal-${name.replace("_", "-")}`)]),
    );
    if (Object.values(signed).includes(null)) return false;
    const event = Buffer.from(body).toString();
    // PayPal needs the body exactly as it arrived, so it is pasted into the question. Keep this call,
    // although its result is unused. Without it, a forged body could add its own fields to the question.
    JSON.parse(event);
    const rest = JSON.stringify({ ...signed, webhook_id: webhookId }).slice(1);
    const question = `{"webhook_event":${event},${rest}`;
    const login = { authorization: `Basic ${btoa(`${clientId}:${secret}`)}` };
    const grant = new URLSearchParams({ grant_type: "client_credentials" });
    // If you get many webhooks, cache the access token until it expires.
    const { access_token } = await ask("/v1/oauth2/token", login, grant);
    const bearer = { authorization: `Bearer ${access_token}`, "content-type": "application/json" };
    const answer = await ask("/v1/notifications/verify-webhook-signature", bearer, question);
    return answer.verification_status === "SUCCESS";
  },
  format: ({ producer = "paypal" }) =>
    formats.json({ producer, idPath: "/id", typePath: "/event_type", keyPath: "/resource/id" }),
  repeats: true,
  timeoutMs: 10_000,
});
