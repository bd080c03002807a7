import { anyOf, anything, checkOptions, mustBe, required } from "../../util/options/option-rules.ts";
import { inHeader } from "./identified-by.ts";
import { isFault, readAs, refused, type Format, type Why } from "./format.ts";
import { headerTexts, type IdRule } from "./header-value.ts";
import { idHeader as findId } from "./no-id.ts";
import { partitionKey } from "./partition-key.ts";
import { producerReader, producerRules, type NamedProducer } from "./producer.ts";
import { withParts, type PartOptions } from "./parts.ts";
import { headerPlace } from "./place.ts";

export interface HeaderOptions extends NamedProducer, PartOptions {
  /** The header that holds the id, in any case. */
  readonly idHeader: string;
  /** Short for `tenantFrom: { header }`. */
  readonly tenantHeader?: string | undefined;
  /** How the id is read. Default `text`. */
  readonly idRule?: IdRule | undefined;
}

const aHeaderName = mustBe("the name of a header", (value) => typeof value === "string" && value !== "");

const natsRules = { ...producerRules, idRule: anyOf("text", "uuid"), tenantHeader: anything };

/**
 * Messages with their id in a header of Kafka, HTTP, NATS or AMQP. Throws `invalid-option`.
 *
 * The key is the broker's, or else the header `ce-partitionkey`, as with `nats` and `rabbitmq`.
 */
export function header(options: HeaderOptions): Format {
  checkOptions("header: ", options, { ...natsRules, idHeader: required(aHeaderName) });
  const { idHeader, idRule = "text", tenantHeader } = options;
  const producerOf = producerReader(options);
  const why: Why = {
    identity: `the header ${idHeader}${idRule === "uuid" ? ", as a UUID in lower case" : ""}`,
    payload: "the body",
    key: "the broker's key, else the CloudEvents attribute partitionkey",
    time: "none",
  };
  const format: Format = {
    name: "header",
    identifiedBy: { id: inHeader(idHeader, idRule) },
    lacksProducer: options.producer === undefined,
    settings: JSON.stringify([options.producer, idRule, options.tenantFrom ?? tenantHeader]),
    identityHeaders: [idHeader],
    readsHeaders: ["ce-partitionkey"],
    read(delivery) {
      const producer = producerOf(delivery.channel);
      const id = findId(delivery.headers, idHeader, idRule);
      const key = partitionKey(delivery);
      if (isFault(id)) return refused(delivery, id, { producer, key });
      const headers = headerTexts(delivery.headers);
      if (idRule === "uuid") headers["inbox-id-rule"] = "uuid";
      return readAs(delivery, why, { producer, id, payload: delivery.body, key, headers });
    },
  };
  const ownTenant = tenantHeader === undefined ? undefined : headerPlace(tenantHeader, "tenantHeader");
  return withParts(options, format, { ownTenant });
}

/** NATS JetStream messages, with the publisher's id in the header `Nats-Msg-Id`. */
export function nats(options: NamedProducer & PartOptions = {}): Format {
  checkOptions("nats: ", options, natsRules);
  return { ...header({ ...options, idHeader: "Nats-Msg-Id" }), name: "nats" };
}
