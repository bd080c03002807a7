// The public face of transactional-inbox/senders.
import { defineSender, type Sender } from "./consumer/define-sender.ts";
import { adyen as ofAdyen } from "./message/senders/adyen.ts";
import { github as ofGithub } from "./message/senders/github.ts";
import { meta as ofMeta } from "./message/senders/meta.ts";
import { paddle as ofPaddle } from "./message/senders/paddle.ts";
import { sendgrid as ofSendgrid } from "./message/senders/sendgrid.ts";
import { shopify as ofShopify } from "./message/senders/shopify.ts";
import { slack as ofSlack } from "./message/senders/slack.ts";
import { standardWebhooks as ofStandardWebhooks } from "./message/senders/standard-webhooks.ts";
import { stripe as ofStripe } from "./message/senders/stripe.ts";
import { twilio as ofTwilio } from "./message/senders/twilio.ts";

export { defineSender, type Sender, type SenderOptions } from "./consumer/define-sender.ts";
export type { Principal } from "./webhooks/read/idempotency-key.ts";
export type { HttpReceiver } from "./webhooks/receiver.ts";
export type { SenderWebhook } from "./consumer/route-definition.ts";
export type { Handshake, RequestToSign, SenderDefinition, SenderSettings } from "./message/senders/sender.ts";
export { isSameSecret } from "./message/senders/signatures.ts";

/** Adyen's standard webhooks. `secret`: the HMAC key, in hex. */
export const adyen: Sender = defineSender(ofAdyen);
/** GitHub's webhooks, as JSON or as a form. `secret`: the hook's secret. */
export const github: Sender = defineSender(ofGithub);
/** The webhooks of WhatsApp, Messenger, Instagram and Facebook Pages. `secret`: the app secret. `verifyToken`: the token of the handshake. */
export const meta: Sender<"verifyToken"> = defineSender(ofMeta);
/** The webhooks of Paddle Billing. `secret`: the secret key of the notification destination. */
export const paddle: Sender = defineSender(ofPaddle);
/** SendGrid's Event Webhook. `secret`: its verification key, which is public. */
export const sendgrid: Sender = defineSender(ofSendgrid);
/** Shopify's webhooks. `secret`: the app's client secret. */
export const shopify: Sender = defineSender(ofShopify);
/** Slack's Events API. `secret`: the app's signing secret. */
export const slack: Sender = defineSender(ofSlack);
/** Any sender that follows Standard Webhooks or uses Svix. `secret`: `whsec_…`, or the public key `whpk_…`. */
export const standardWebhooks: Sender = defineSender(ofStandardWebhooks);
/** Stripe's events. `secret`: the endpoint's signing secret, `whsec_…`. */
export const stripe: Sender = defineSender(ofStripe);
/** Twilio's incoming messages and their status callbacks. `secret`: the auth token. */
export const twilio: Sender = defineSender(ofTwilio);
