// The first list: how the service is written. A case has one feature of each group. The first of a group is its default.
import pg from "pg";
import postgresJs from "postgres";
import { idempotent, versions } from "transactional-inbox";
import { letterIn, tenant } from "../world/journal.ts";
import { payloadKey } from "../world/decrypt.ts";
import { maxDelayMs, type Feature } from "./entry.ts";
import { handlers, type Handler } from "./handlers.ts";
import { apart, connectWebhook, formatWith, ways, type Way } from "./ways.ts";

export interface Driver extends Feature {
  pool(url: string, max: number): { end(): unknown };
}

export interface Host extends Feature {
  readonly replicas: number;
  /** What applies stored messages. */
  readonly worker: "service" | "schedule" | "nothing";
}

const key = (id: string) => ({ id, key: payloadKey });
const delays = { delayMs: 200, maxDelayMs };

export const drivers = {
  pg: {
    pool: (url, max) =>
      new pg.Pool({ connectionString: url, max, idleTimeoutMillis: 0 }).on("error", () => undefined),
  },
  "postgres-js": { pool: (url, max) => postgresJs(url, { max, onnotice: () => undefined }), rareUnless: [] },
} satisfies Record<string, Driver>;

export const hosts = {
  service: { replicas: 1, worker: "service" },
  replicas: { replicas: 2, worker: "service", rareUnless: [] },
  schedule: { replicas: 1, worker: "schedule", rareUnless: [] },
  function: { replicas: 2, worker: "nothing" },
} satisfies Record<string, Host>;

export const features = {
  way: ways,
  protection: {
    ids: {},
    idempotent: { route: { protect: idempotent() } },
    versions: {
      route: {
        protect: versions({ entity: (one) => letterIn(one).key, version: (one) => letterIn(one).version }),
      },
    },
  },
  handler: handlers,
  outbox: { "no-effects": {}, effects: { rareUnless: [] } },
  retry: {
    "usual-retry": { consumer: { retry: delays } },
    "max-attempts": { consumer: { retry: { ...delays, maxAttempts: 3 } } },
    "max-elapsed": { consumer: { retry: { ...delays, maxElapsedMs: 300_000 } } },
  },
  transactions: {
    own: {},
    shared: { route: { transactions: "shared" } },
    auto: { route: { transactions: "auto" } },
  },
  history: {
    "no-history": {},
    history: { route: { history: "30d" } },
    "sent-history": {
      since: "0.10.0",
      needs: ["effects"],
      ownCases: ["stripe,cancel-by-filter,erasure", "github,many-schemas,failing-destination,rekey"],
    },
  },
  letters: {
    "no-dead-letters": {},
    "dead-letters": {
      route: { deadLetters: "dead" },
      since: "0.12.0",
      ownCases: ["stripe,repair,erasure", "source,many-schemas,payload-keys,repair"],
    },
    "letter-headers": {
      route: { deadLetters: { destination: "dead", headers: ["Stripe-Signature"] } },
      since: "0.13.0",
      ownCases: ["stripe,payload-keys,repair"],
    },
  },
  wire: {
    "usual-wire": {},
    "plain-nats": {
      since: "0.12.0",
      needs: ["effects"],
      ownCases: ["stripe,resend", "source,failing-destination"],
    },
    "idempotency-window": {
      since: "0.14.0",
      needs: ["effects"],
      ownCases: ["stripe,many-schemas,failing-destination"],
    },
  },
  values: {
    "plain-values": {},
    "decode-json-values": { route: { decodeJsonValues: true }, since: "0.9.0" },
    "type-from-topic": { needs: ["source"], excludes: ways.source.excludes, since: "0.9.0" },
  },
  keyless: {
    "keyless-in-order": {},
    "keyless-parallel": {
      route: { keyless: "parallel" },
      needs: ["source"],
      excludes: ways.source.excludes,
      since: "0.13.0",
      ownCases: ["source,replicas"],
    },
  },
  producer: {
    "named-producer": {},
    "producer-function": {
      // An earlier release would refuse the function as soon as this file is loaded.
      get route() {
        return { format: formatWith(() => "bank") };
      },
      needs: ["keep-failed"],
      excludes: apart("it needs another way in", "type-from-topic", "keyless-parallel", "kept-parts"),
      since: "0.13.0",
      ownCases: ["repair,history"],
    },
    "producer-alias": {
      get route() {
        const format = formatWith("new-bank", { producerAliases: { "new-bank": "bank" } });
        return { format, acceptChangeFrom: { producer: "old-bank" } };
      },
      needs: ["keep-failed"],
      excludes: apart("it needs another way in", "type-from-topic", "keyless-parallel", "kept-parts"),
      since: "0.14.0",
      ownCases: ["repair,history"],
    },
  },
  secrets: {
    "usual-secrets": {},
    "kept-parts": {
      needs: ["stripe"],
      excludes: apart("it needs another way in", "type-from-topic", "keyless-parallel"),
      since: "0.14.0",
      ownCases: ["history,broken-release"],
    },
    lookups: {
      needs: ["stripe"],
      excludes: apart(
        "it needs another way in",
        "type-from-topic",
        "keyless-parallel",
        "producer-function",
        "producer-alias",
      ),
      since: "0.14.0",
      ownCases: ["small-pool,burst,stop", "postgres-js,many-schemas,effects,renewal"],
    },
    connect: {
      get route() {
        return { webhook: connectWebhook() };
      },
      needs: ["stripe"],
      excludes: apart(
        "it needs another way in",
        "type-from-topic",
        "keyless-parallel",
        "producer-function",
        "producer-alias",
      ),
      since: "0.14.0",
      ownCases: ["many-schemas,history,repair"],
    },
    redact: {
      consumer: { redact: ["/letter"], redactHeaders: ["tenant"] },
      route: { notSecret: ["x-token-symbol"] },
      since: "0.13.0",
      ownCases: ["history,broken-release"],
    },
  },
  encryption: {
    clear: {},
    "payload-keys": { consumer: { payloadKeys: { current: () => key("k1"), byId: key } } },
  },
  schemas: {
    "one-schema": {},
    "many-schemas": {
      consumer: { schema: (one) => `tenant_${one.tenant ?? tenant}`, schemas: "tenant_*" },
      rareUnless: ["locked-schema"],
    },
  },
  driver: drivers,
  pool: { "usual-pool": { rareUnless: ["burst", "locked-table"] }, "small-pool": {} },
  host: hosts,
} satisfies Record<string, Record<string, Feature | Way | Handler | Driver | Host>>;

export type FeatureName = {
  [Group in keyof typeof features]: keyof (typeof features)[Group];
}[keyof typeof features];
