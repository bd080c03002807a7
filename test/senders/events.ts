// Requests of each kind of event that the vendors document. All values are made up.
import type { RouteWebhook } from "../../src/testing/signed-request.ts";
import { cases, signed } from "./support.ts";

export type SenderName = keyof typeof cases;

/** A request to the route that is named after its sender. */
export interface Sent {
  readonly sender: SenderName;
  readonly webhook: RouteWebhook;
}

export const requestOf = ({ sender, webhook }: Sent): Request => signed(cases[sender], webhook);

const json = (sender: SenderName, body: unknown): Sent => ({ sender, webhook: { json: body } });

export function adyen(eventCode: string, pspReference: string, more: object = {}): Sent {
  const amount = { currency: "EUR", value: 0 };
  const item = {
    eventCode,
    pspReference,
    merchantAccountCode: "EU",
    merchantReference: "",
    amount,
    success: "true",
  };
  return json("adyen", { notificationItems: [{ NotificationRequestItem: { ...item, ...more } }] });
}

export const slack = (
  event_id: string,
  api_app_id: string,
  event: object = { type: "message", channel: "C1" },
): Sent => json("slack", { type: "event_callback", team_id: "T1", api_app_id, event_id, event });

export const twilio = (MessageSid: string, fields: object): Sent => json("twilio", { MessageSid, ...fields });

export const sendgrid = (...events: readonly unknown[]): Sent => json("sendgrid", events);

export const entry = (members: object, time = 100): Sent =>
  json("meta", { object: "page", entry: [{ id: "20", time, ...members }] });

export const change = (field: string, value: unknown, time?: number): Sent =>
  entry({ changes: [{ field, value }] }, time);

export const chat = (event: object, list = "messaging"): Sent =>
  entry({ [list]: [{ sender: { id: "u" }, recipient: { id: "20" }, timestamp: 1, ...event }] });

export const whatsapp = (lists: object, field = "messages"): Sent =>
  json("meta", {
    entry: [{ id: "10", changes: [{ field, value: { messaging_product: "whatsapp", ...lists } }] }],
  });

export const text = (id: string, body = "Hello"): Sent =>
  whatsapp({ messages: [{ id, from: "49", type: "text", text: { body } }] });

export const placeholder = (id: string): Sent =>
  whatsapp({ messages: [{ id, from: "49", type: "unsupported", errors: [{ code: 131060 }] }] });

export const readBy = (id: string, ...members: readonly object[]): Sent =>
  whatsapp({ statuses: members.map((member) => ({ id, status: "read", recipient_id: "group", ...member })) });

export const feed = (item: string, verb: string, time?: number): Sent =>
  change("feed", { item, verb, post_id: "20_1", comment_id: "1_7" }, time);

const words = (list: string): string[] => list.trim().split(/\s+/);

const adyenCodes =
  words(`AUTHORISATION AUTHORISATION_ADJUSTMENT AUTORESCUE CANCELLATION CANCEL_AUTORESCUE CANCEL_OR_REFUND CAPTURE
  CAPTURE_FAILED CHARGEBACK CHARGEBACK_REVERSED DISPUTE_DEFENSE_PERIOD_ENDED EXPIRE INFORMATION_SUPPLIED ISSUER_COMMENTS
  ISSUER_RESPONSE_TIMEFRAME_EXPIRED MANUAL_REVIEW_ACCEPT MANUAL_REVIEW_REJECT NOTIFICATION_OF_CHARGEBACK NOTIFICATION_OF_FRAUD
  OFFER_CLOSED ORDER_CLOSED ORDER_OPENED PAIDOUT_REVERSED PAYOUT_DECLINE PAYOUT_EXPIRE PAYOUT_THIRDPARTY POSTPONED_REFUND
  PREARBITRATION_LOST PREARBITRATION_WON RECURRING_CONTRACT REFUND REFUNDED_REVERSED REFUND_FAILED REFUND_WITH_DATA REPORT_AVAILABLE
  REQUEST_FOR_INFORMATION SECOND_CHARGEBACK TECHNICAL_CANCEL VOID_PENDING_REFUND`);

/** One request of each kind of event of each sender. Each has one event, and another `n` gives other events. */
export function eachKind(n: number): readonly Sent[] {
  const others = ["stripe", "github", "shopify", "standardWebhooks", "paddle"] as const;
  const id = (name: string): string => `${name}${n}`;
  return [
    ...others.map((sender) => ({ sender, webhook: cases[sender].request([n], "") })),
    json("stripe", { id: id("evt_thin"), type: "v1.invoice.paid", related_object: { id: "in_1" } }),
    ...adyenCodes.map((code) => adyen(code, id("P"), { reason: "x", additionalData: { cardSummary: "1" } })),
    adyen("AUTHORISATION", id("P"), { success: "false", merchantReference: "order:17" }),
    slack(id("Ev"), "A1"),
    slack(id("EvReaction"), "A1", { type: "reaction_added", item: { channel: "C1" } }),
    slack(id("EvChannel"), "A1", { type: "channel_created", channel: { id: "C2" } }),
    slack(id("EvUninstalled"), "A1", { type: "app_uninstalled" }),
    json("slack", { type: "app_rate_limited", team_id: "T1", api_app_id: "A1", minute_rate_limited: n }),
    ...words("accepted scheduled canceled queued sending sent delivered read").map((MessageStatus) =>
      twilio(id("SM"), { MessageStatus, SmsStatus: MessageStatus }),
    ),
    ...words("failed undelivered").map((MessageStatus) =>
      twilio(id("SM"), { MessageStatus, ErrorCode: "30003" }),
    ),
    twilio(id("SMin"), { SmsStatus: "received", Body: "STOP" }),
    twilio(id("SMfallback"), { SmsStatus: "received", Body: "STOP", ErrorCode: "11200", ErrorUrl: "/" }),
    twilio(id("SMold"), { SmsStatus: "sent" }),
    ...words("onMessageAdded onMessageUpdated onMessageRemoved onDeliveryUpdated").map((EventType) =>
      twilio(id(EventType), { EventType, RetryCount: "0" }),
    ),
    ...words(`processed dropped delivered deferred bounce open click spamreport unsubscribe group_unsubscribe
      group_resubscribe account_status_change`).map((event) =>
      sendgrid({ event, sg_event_id: id(event), sg_message_id: "" }),
    ),
    text(id("text")),
    placeholder(id("placeholder")),
    ...words("image reaction interactive edit revoke system").map((type) =>
      whatsapp({ messages: [{ id: id(type), from_user_id: "US.1", type }] }),
    ),
    ...words("sent delivered read played failed").map((status) =>
      whatsapp({ statuses: [{ id: id("out"), status, recipient_id: "49" }] }),
    ),
    ...words("recipient_participant_id recipient_participant_user_id participant_recipient_id").map((name) =>
      readBy(id(name), { [name]: "1" }),
    ),
    whatsapp({ statuses: [{ id: id("call"), type: "call", status: "RINGING" }] }, "calls"),
    whatsapp({ calls: [{ id: id("call"), event: "connect" }] }, "calls"),
    whatsapp({ message_echoes: [{ id: id("echo") }] }, "smb_message_echoes"),
    whatsapp({ history: [{ metadata: { chunk_order: n } }] }, "history"),
    whatsapp({ messages: [{ id: id("old"), from: "49", type: "image" }] }, "history"),
    whatsapp({ errors: [{ code: n }] }),
    change("message_template_status_update", { event: "APPROVED", message_template_id: n }),
    chat({ message: { mid: id("m") } }),
    chat({ message: { mid: id("m"), is_deleted: true } }),
    chat({ message: { mid: id("mEcho"), is_echo: true } }),
    chat({ message: { mid: id("mStandby") } }, "standby"),
    ...words("postback reaction read delivery referral optin message_edit pass_thread_control").map((type) =>
      chat({ [type]: { mid: id("m") } }),
    ),
    ...words("comment status photo reaction").flatMap((item) =>
      words("add edited hide remove").map((verb) => change("feed", { item, verb, post_id: id("post") })),
    ),
    ...words("comments live_comments mentions story_insights").map((field) =>
      change(field, { id: id("c"), media_id: "5" }),
    ),
    change("leadgen", { leadgen_id: n }),
    change("email", id("address")),
    entry({ field: "comments", value: { id: id("direct") } }),
    entry({ changed_fields: [id("field")] }),
  ];
}

/** Pairs of different events to which release 0.6.0 gives one id. The third is the id of the second event, if it comes second. */
export const sharingIds = (n: string): readonly (readonly [Sent, Sent, string])[] => [
  [
    adyen("REPORT_AVAILABLE", `${n}.csv`),
    adyen("REPORT_AVAILABLE", `${n}.csv`, { merchantAccountCode: "US" }),
    `REPORT_AVAILABLE:${n}.csv:true:US`,
  ],
  [
    adyen("RECURRING_CONTRACT", n, { originalReference: "P1" }),
    adyen("RECURRING_CONTRACT", n, { originalReference: "P2" }),
    `RECURRING_CONTRACT:${n}:true:EU:P2`,
  ],
  [slack(n, "A1"), slack(n, "A2"), `${n}:A2`],
  [text(`w${n}`), placeholder(`w${n}`), `w${n}:unsupported`],
  [
    readBy(`g${n}`, { recipient_participant_user_id: "US.1" }),
    readBy(`g${n}`, { recipient_participant_user_id: "US.2" }),
    `g${n}:read:US.2`,
  ],
  [chat({ message: { mid: `m${n}` } }), chat({ message: { mid: `m${n}`, is_echo: true } }), `m${n}:echo`],
  [
    twilio(n, { EventType: "onMessageAdded" }),
    twilio(n, { EventType: "onDeliveryUpdated", DeliveryReceiptSid: "DY1", Status: "read" }),
    `${n}:received:onDeliveryUpdated:DY1:read`,
  ],
];
