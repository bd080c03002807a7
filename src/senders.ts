// The public face of transactional-inbox/senders.
import { defineSender, type Sender } from "./consumer/define-sender.ts";
import type { ModeOption } from "./message/formats/modes.ts";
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

/**
 * Adyen's standard webhooks. `secret`: the HMAC key, in hex.
 *
 * It reads only those whose method is JSON. `data` has only the signed fields.
 *
 * @remarks
 * A form goes to quarantine, and a SOAP request gets 401. The webhooks of platforms, management and tokens go to
 * quarantine too, if `secret` has their key.
 *
 * The rest of an item, such as `additionalData`, `reason` and `paymentMethod`, is JSON in the message's header
 * `unsigned-fields`, together with `live` and without `hmacSignature`. Anyone who has seen a genuine request can change
 * these fields. They are not part of the id, and redeliveries may differ in them. Your handler gets those of the first
 * delivery that is applied or stored. The header is stored, encrypted and erased with its message.
 *
 * If two events share an id, the later one gets a second id:
 * - Reports with one file name add `merchantAccountCode`: `REPORT_AVAILABLE:daily.csv:true:ShopUS`.
 * - `RECURRING_CONTRACT` for one token adds `merchantAccountCode` and `originalReference`:
 *   `RECURRING_CONTRACT:T1:true:ShopUS:P2`.
 */
export const adyen: Sender = defineSender(ofAdyen);
/**
 * GitHub's webhooks, as JSON or as a form. `secret`: the hook's secret.
 *
 * @remarks
 * A hook posts a form by default, with the JSON in the field `payload`. That JSON is the message's payload. If you change
 * the hook's content type, a redelivery is still a duplicate.
 */
export const github: Sender = defineSender(ofGithub);
/**
 * The webhooks of WhatsApp, Messenger, Instagram and Facebook Pages. `secret`: the app secret. `verifyToken`: the token of
 * the handshake.
 *
 * Each update in a request is a message.
 *
 * @remarks
 * `data` has the shape of Meta's request, with only that update in it. A WhatsApp status has only its recipient's contact.
 * The message's type is:
 * - `messages` for a WhatsApp message, and `statuses` for a status of a message or a call;
 * - `history` for an old WhatsApp chat, or its media;
 * - the event, such as `message`, `postback` or `reaction`, for an update in `messaging` or `standby` of Messenger or
 *   Instagram;
 * - the `field`, such as `feed`, `comments` or `leadgen`, for any other change;
 * - `entry` for an entry with `changed_fields`.
 *
 * Instagram may put `field` and `value` directly into the entry. `data` then has them in `changes` too, so one handler
 * reads both shapes. A message that comes both on standby and in `messaging` runs once, and its second delivery is a
 * conflict.
 *
 * A change has no id, so it is recognized by its content and its entry's `time`. That time does not count for a lead, for
 * Instagram's comments and mentions, or when a comment or a post is added or removed. If Meta sends such a change again to
 * the same route, it is a duplicate. For an edit, a reaction or a hidden comment, the time counts, because the same change
 * can happen twice.
 *
 * If two events share an id, the later one gets a second id:
 * - A WhatsApp message, its placeholder and its copy in the history add `message`, `unsupported` or `history`:
 *   `wamid.1:message`.
 * - The statuses of a WhatsApp group's members add `recipient_participant_user_id`, or the other field that names the
 *   member: `wamid.1:read:US.2`.
 * - A message of Messenger or Instagram and its echo add `message` or `echo`: `m1:echo`.
 */
export const meta: Sender<"verifyToken"> = defineSender(ofMeta);
/**
 * The webhooks of Paddle Billing. `secret`: the secret key of the notification destination.
 *
 * @remarks
 * An event that you send again from Paddle's dashboard has a new `notification_id`, but is still a duplicate. If the first
 * delivery came before the route used this preset, the second goes to quarantine as a conflict. Discard it.
 */
export const paddle: Sender = defineSender(ofPaddle);
/**
 * SendGrid's Event Webhook. `secret`: its verification key, which is public.
 *
 * Inbound Parse goes to quarantine.
 *
 * @remarks
 * An event without `sg_event_id` is recognized by its content. The age of the signed timestamp is not checked, so
 * `toleranceMs` does nothing. If one event of a list cannot be read, for example for a byte that is not UTF-8, only that
 * event goes to quarantine.
 */
export const sendgrid: Sender = defineSender(ofSendgrid);
/**
 * Shopify's webhooks. `secret`: the app's client secret. `livemode`: whether to ignore test orders.
 *
 * It does not read the newer Events, whose headers begin with `Shopify-`.
 *
 * @remarks
 * It reads the webhooks that have the headers `X-Shopify-Hmac-SHA256` and `X-Shopify-Webhook-Id`: the subscriptions of an
 * app or a shop, and the compliance topics. Flow actions, app proxies, and the callbacks of carrier and fulfillment
 * services are not webhooks, so give them a route of your own framework.
 */
export const shopify: Sender<never, ModeOption> = defineSender(ofShopify);
/**
 * Slack's Events API. `secret`: the app's signing secret.
 *
 * It responds to `url_verification`. Slash commands and interactions go to quarantine.
 *
 * @remarks
 * If one event comes for several apps, the later ones add `api_app_id` to their id: `Ev1:A2`. Two events with one id
 * cannot run or be stored at the same moment. So if two apps have slow handlers, give each app its own route and
 * `producer`.
 */
export const slack: Sender = defineSender(ofSlack);
/** Any sender that follows Standard Webhooks or uses Svix. `secret`: `whsec_…`, or the public key `whpk_…`. */
export const standardWebhooks: Sender = defineSender(ofStandardWebhooks);
/**
 * Stripe's events. `secret`: the endpoint's signing secret, `whsec_…`. `livemode`: which mode the route takes.
 *
 * It reads snapshot events and thin events, but handle only one kind.
 *
 * @remarks
 * While you move from one kind to the other, a thin event names its snapshot in `snapshot_event`, which you can store in a
 * unique column. An `issuing_authorization.request` is never stored, because Stripe acts on the response.
 */
export const stripe: Sender<never, ModeOption> = defineSender(ofStripe);
/**
 * Twilio's incoming messages and their status callbacks. `secret`: the auth token.
 *
 * `data` has the form's fields. Calls, Event Streams and other requests without a `MessageSid` go to quarantine.
 *
 * @remarks
 * The message's type is:
 * - `received` for an incoming message, and for `onMessageAdded` of Conversations, also if its `Source` is `API`;
 * - the status, such as `delivered`, for a status callback;
 * - the `EventType`, such as `onDeliveryUpdated`, for any other event of Conversations.
 *
 * The request that Twilio posts to your fallback URL is a duplicate, although it adds `ErrorCode` and `ErrorUrl`.
 *
 * If two events share an id, the later one gets a second id:
 * - The events of one message in Conversations add the type, and `DeliveryReceiptSid`, `Status` and `DateUpdated` if they
 *   have them: `IM1:received:onDeliveryUpdated:DY1:read`.
 * - Callbacks that have only `SmsStatus` add that status: `SM1:received:failed`.
 */
export const twilio: Sender = defineSender(ofTwilio);
