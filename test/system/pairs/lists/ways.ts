// The ways in. Each carries a letter as the field `letter` of its own kind of payload.
import { AsyncLocalStorage } from "node:async_hooks";
import { createHmac } from "node:crypto";
import {
  formats,
  receiveMessage,
  type Received,
  type Processed,
  type RouteDefinition,
} from "transactional-inbox";
import { defineSender, github, sendgrid, stripe } from "transactional-inbox/senders";
import type { Replica } from "../world/fleet.ts";
import { tenant, type Answer, type Delivery } from "../world/journal.ts";
import type { Feature } from "./entry.ts";
import { resultOf } from "../../../support/failed-call.ts";

export interface Way extends Feature {
  /** What the guides promise for a delivery that fails: a copy beside the error, that it is stored and acknowledged, or nothing. */
  readonly keeps: "copy" | "stored" | "nothing";
  /** Whether its sender repeats a delivery that has failed. */
  readonly repeats: boolean;
  /** Whether a handler's 403 commits its changes, and is the last word. Otherwise it rolls them back. */
  readonly commitsRefusal?: boolean;
  /** Whether later messages of a key wait even for one that fails by itself. */
  readonly parksKeys?: boolean;
  /** The producer that its format gives each message, unless it is "bank". */
  readonly producer?: string;
  deliver(replica: Replica, delivery: Delivery): Promise<Answer>;
}

export const path = "/webhooks/orders";
const secret = "whsec_a-test-secret";
/** Each request has it in a header and in its URL. */
export const credential = "a-senders-credential";
/** Each request has this header, which a route stores only if it lists it. Its value is the letter's id. */
export const pageHeader = "page-token";
/** The delivery whose request a handler runs in. A worker has none. */
export const posted = new AsyncLocalStorage<Delivery>();
const principal = ({ headers }: { headers: Headers }) => ({ tenant: headers.get("tenant") ?? tenant });
const hmac = (text: string): string => createHmac("sha256", secret).update(text).digest("hex");
const parts = { producer: "bank", idPath: "/letter/id", keyPath: "/letter/key" };
export const formatWith = (producer: string | (() => string), more: formats.PartOptions = {}) =>
  formats.json({ ...parts, producer, typePath: "/type", ...more });
const format = formatWith(parts.producer);
const verify = ({ headers }: { headers: Headers }): boolean => headers.get("token") === credential;
const vendor = defineSender({
  name: "vendor",
  format: () => format,
  verify,
  repeats: true,
  timeoutMs: 5_000,
});

/** Delivers by HTTP. `json` makes the body, and `headers` the headers for that body. */
function posting(
  json: (delivery: Delivery) => unknown = ({ letter, type }) => ({ type, letter }),
  headers: (body: string, delivery: Delivery) => Record<string, string> = () => ({}),
): Way["deliver"] {
  return async (replica, delivery) => {
    const body = JSON.stringify(json(delivery));
    delivery.request = new Request(`http://127.0.0.1${path}?token=${credential}`, {
      method: "POST",
      body,
      headers: {
        "content-type": "application/json",
        token: credential,
        [pageHeader]: delivery.letter.id,
        ...(delivery.letter.tenant && { tenant: delivery.letter.tenant }),
        ...headers(body, delivery),
      },
    });
    const response = await posted.run(delivery, () => replica.fetch(delivery.request!));
    const { status } = response;
    // A browser goes on to the page that reports success.
    const ok = response.ok || status === 303;
    return {
      status: String(status),
      isTaken: ok,
      saysApplied: ok && status !== 202,
      body: await response.text(),
    };
  };
}

const ownVerify = (keepFailed: boolean): RouteDefinition["webhook"] => ({
  verify,
  principal,
  path,
  keepFailed,
});

const messageOf = ({ letter, type }: Delivery) => ({
  producer: "bank",
  tenant: letter.tenant ?? tenant,
  id: letter.id,
  key: letter.key,
  type,
  json: { letter },
});

function read(delivery: Delivery): Received {
  const { json, ...message } = messageOf(delivery);
  return receiveMessage({ ...message, payload: JSON.stringify(json) });
}

function readFromTopic({ letter, type }: Delivery): Received {
  const origin = { source: "orders", position: "", topic: type };
  const [item] = formats
    .json({ ...parts, typeFrom: "topic" })
    .read({ body: JSON.stringify({ letter }), tenant, origin });
  if (item?.kind !== "message") throw new Error(`The format has ignored ${letter.id}.`);
  return item.received;
}

const answerOf = ({ outcome, settle }: Processed): Answer => ({
  status: outcome,
  isTaken: settle === "ack",
  saysApplied: outcome === "applied",
});

export const accepting =
  (producer = "bank"): Way["deliver"] =>
  async (replica, delivery) =>
    answerOf(await replica.route.accept({ ...messageOf(delivery), producer }).catch(resultOf));

export const processing =
  (producer = "bank"): Way["deliver"] =>
  async (replica, delivery) =>
    answerOf(await replica.route.process({ ...messageOf(delivery), producer }).catch(resultOf));

export const apart = (reason: string, ...names: readonly string[]): Record<string, string> =>
  Object.fromEntries(names.map((name) => [name, reason]));

/** Half of the keys are computed, and the others are the preset's own. */
export const connectWebhook = (): RouteDefinition["webhook"] =>
  stripe<Pick<Delivery, "letter">>({
    secret,
    principal,
    path,
    livemode: true,
    keyFrom: ({ letter }) => (/[02468]$/.test(letter.id) ? letter.key : undefined),
  });

export const ways = {
  stripe: {
    producer: "stripe",
    keeps: "copy",
    repeats: true,
    route: { webhook: stripe({ secret, principal, path }) },
    deliver: posting(
      ({ letter, type }) => ({
        id: letter.id,
        object: "event",
        livemode: true,
        account: "acct_1",
        created: letter.seconds,
        type,
        data: { object: { id: letter.key } },
        letter,
      }),
      (body) => {
        const seconds = Math.floor(Date.now() / 1_000);
        return { "stripe-signature": `t=${seconds},v1=${hmac(`${seconds}.${body}`)}` };
      },
    ),
  },
  github: {
    producer: "github",
    keeps: "stored",
    repeats: false,
    route: { webhook: github({ secret, principal, path }) },
    deliver: posting(
      ({ letter }) => ({ repository: { id: letter.key }, letter }),
      (body, { letter, type }) => ({
        "x-hub-signature-256": `sha256=${hmac(body)}`,
        "x-github-delivery": letter.id,
        "x-github-hook-id": "1",
        "x-github-event": type,
      }),
    ),
  },
  sendgrid: {
    producer: "sendgrid",
    keeps: "copy",
    repeats: true,
    route: { webhook: sendgrid({ verify, principal, path }) },
    deliver: posting(({ letter, type }) => [
      { sg_event_id: letter.id, sg_message_id: letter.key, event: type, letter },
    ]),
  },
  "own-sender": {
    keeps: "copy",
    repeats: true,
    route: { webhook: vendor({ secret, principal, path }) },
    deliver: posting(),
  },
  "keep-failed": {
    keeps: "stored",
    repeats: false,
    route: { format, webhook: ownVerify(true) },
    deliver: posting(),
  },
  "keep-nothing": {
    keeps: "nothing",
    repeats: true,
    route: { format, webhook: ownVerify(false) },
    deliver: posting(),
  },
  "idempotency-key": {
    keeps: "nothing",
    repeats: true,
    commitsRefusal: true,
    refusedWith: { idempotent: /ids\(\)/, versions: /ids\(\)/, "history-apply": /ignore is not for/ },
    route: { format: "idempotency-key", webhook: { path, principal: () => ({ tenant, producer: "ann" }) } },
    deliver: posting(undefined, (_, { letter }) => ({ "idempotency-key": `"${letter.id}"` })),
  },
  source: {
    keeps: "stored",
    repeats: true,
    parksKeys: true,
    excludes: { schedule: "runDue does not read a broker", function: "a function does not read a broker" },
    deliver: ({ broker }, delivery) =>
      broker.deliver(broker.hasTopics ? readFromTopic(delivery) : read(delivery)),
  },
  process: {
    keeps: "nothing",
    repeats: true,
    deliver: processing(),
  },
  accept: {
    keeps: "stored",
    repeats: true,
    parksKeys: true,
    deliver: accepting(),
  },
  "in-transaction": {
    since: "0.13.0",
    keeps: "nothing",
    repeats: true,
    ownCases: ["effects,history,burst,erasure", "versions,read-write,many-schemas,pause-route"],
    excludes: {
      ...apart("the work cannot answer, delay or ignore", "body", "refuses", "delays", "ignores"),
      ...apart("these options are for the route's handler", "decode-json-values", "history-apply"),
      ...apart(
        "the route keeps nothing of work that fails",
        "repair",
        "give-up",
        "dead-letters",
        "letter-headers",
      ),
      idempotent: "there is no id to claim",
      joined: "the work cannot use a joined client",
      "rename-consumer": "the recipe wraps the route's handler",
      "silent-database": "the caller's own connection has no time limit",
    },
    async deliver(replica, delivery) {
      const { outcome } = await replica.inTransaction(messageOf(delivery));
      return { status: outcome, isTaken: true, saysApplied: outcome === "applied" };
    },
  },
} satisfies Record<string, Way>;
