import { readJson } from "../json-document.ts";
import { eventsFormat } from "./events-format.ts";
import type { SenderDefinition } from "./sender.ts";
import { after, anyMatches, hmac } from "./signatures.ts";

/** A longer body is an event, so it is not parsed before its signature is checked. */
const maxHandshakeBytes = 2_048;

const onlyEvents = "The sender slack does not read slash commands or interactions.";

/** Slack's Events API: `X-Slack-Signature: v0=HEX`, HMAC-SHA256 over `v0:time:body`. */
export const slack: SenderDefinition = {
  name: "slack",
  format: ({ producer = "slack" }) => ({
    // Slack calls one endpoint for each app, and the app is the scope.
    idsPerEndpoint: true,
    ...eventsFormat("slack", producer, ({ body }) => {
      const document = readJson(body);
      if (typeof document === "string")
        throw new Error(`The body is not an event of the Events API: ${document}. ${onlyEvents}`);
      const text = (...keys: string[]): string | undefined => document.text(keys);
      // All apps that see an event get it under one id.
      const scope = text("api_app_id") || undefined;
      // Slack says once a minute that it has left out events of a workspace.
      if (text("type") === "app_rate_limited") {
        const id = `app_rate_limited:${text("team_id")}:${document.raw(["minute_rate_limited"])}`;
        return { id, scope, type: "app_rate_limited" };
      }
      const id = text("event_id");
      if (!id) return { unread: { code: "no-identity", text: `The body has no event_id. ${onlyEvents}` } };
      const key =
        text("event", "channel") ?? text("event", "channel", "id") ?? text("event", "item", "channel");
      return { id, scope, key, type: text("event", "type") };
    }),
  }),
  verify({ headers, body }, { secret, isFresh }) {
    const time = headers.get("x-slack-request-timestamp");
    const signatures = after("v0=", [headers.get("x-slack-signature") ?? ""]);
    return isFresh(time) && anyMatches(signatures, "hex", hmac(secret, `v0:${time}:`, body));
  },
  handshake({ body }) {
    const document = body.length > maxHandshakeBytes ? "" : readJson(body);
    if (typeof document === "string" || document.text(["type"]) !== "url_verification") return undefined;
    return { text: document.text(["challenge"]) ?? "" };
  },
  sign: ({ body, seconds }, { secret }) => ({
    headers: {
      "x-slack-request-timestamp": String(seconds),
      "x-slack-signature": `v0=${hmac(secret, `v0:${seconds}:`, body).toString("hex")}`,
    },
  }),
  signatureHeaders: ["x-slack-signature", "x-slack-request-timestamp"],
  keepHeaders: ["x-slack-request-timestamp", "x-slack-retry-num", "x-slack-retry-reason"],
  deliveredStatus: 200,
  // It gives up after four tries in about six minutes, before a failing event would reach quarantine.
  repeats: false,
  timeoutMs: 3_000,
};
