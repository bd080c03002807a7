import { invalidOption } from "../../errors.ts";
import { showValue } from "../show-value.ts";
import { isFault, readAs, refused, type Format, type Why } from "./format.ts";
import { headerTexts, headerValue, type IdRule } from "./header-value.ts";
import { headerNames, noId } from "./no-id.ts";
import { partitionKey } from "./partition-key.ts";
import { producerReader, type NamedProducer } from "./producer.ts";
import { oneOf, warnOfNames } from "../../options/known-options.ts";

export interface HeaderOptions extends NamedProducer {
  /** The header that holds the id, in any case. */
  readonly idHeader: string;
  /** How the id is read, default `text`. */
  readonly idRule?: IdRule | undefined;
  /** The header that holds the key. Default: the broker's key, else the CloudEvents attribute `partitionkey`. */
  readonly keyHeader?: string | undefined;
  /** The header that holds the type. */
  readonly typeHeader?: string | undefined;
  /** The header that holds the tenant, if only your own services can set it. Default: the tenant of the source. */
  readonly tenantHeader?: string | undefined;
}

/** Messages with their id in a header of Kafka, HTTP, NATS or AMQP. Throws `invalid-option`. */
export function header(options: HeaderOptions): Format {
  warnOfNames("header: ", options, {
    producer: true,
    idHeader: true,
    idRule: true,
    keyHeader: true,
    typeHeader: true,
    tenantHeader: true,
  });
  const idRule = oneOf("idRule", options.idRule ?? undefined, ["text", "uuid"]);
  const { idHeader, keyHeader, typeHeader, tenantHeader } = options;
  if (typeof idHeader !== "string" || idHeader === "") {
    throw invalidOption(`idHeader must be the name of a header, not ${showValue(idHeader)}.`);
  }
  const producerOf = producerReader(options);
  const why: Why = {
    identity: `the header ${idHeader}${idRule === "uuid" ? ", as a UUID in lower case" : ""}`,
    payload: "the body",
    key:
      keyHeader === undefined
        ? "the broker's key, else the CloudEvents attribute partitionkey"
        : `the header ${keyHeader}`,
    time: "none",
  };
  return {
    name: "header",
    settings: JSON.stringify([options.producer, idRule, tenantHeader]),
    identityHeaders: [idHeader],
    read(delivery) {
      const producer = producerOf(delivery.channel);
      const id = headerValue(delivery.headers, idHeader, idRule);
      const key = keyHeader === undefined ? partitionKey(delivery) : headerValue(delivery.headers, keyHeader);
      const type = typeHeader === undefined ? undefined : headerValue(delivery.headers, typeHeader);
      const tenant = tenantHeader === undefined ? undefined : headerValue(delivery.headers, tenantHeader);
      for (const value of [id, key, type, tenant])
        if (isFault(value)) return refused(delivery, value, { producer });
      if (!id || (tenantHeader !== undefined && !tenant)) {
        const [name, value, what] = id ? [tenantHeader, tenant, "tenant"] : [idHeader, id, "id"];
        const text = noId(`the header ${showValue(name)}`, value, headerNames(delivery.headers), what);
        return refused(delivery, text, { producer, key, type });
      }
      const headers = headerTexts(delivery.headers);
      if (idRule === "uuid") headers["inbox-id-rule"] = "uuid";
      return readAs(delivery, why, { tenant, producer, id, payload: delivery.body, key, type, headers });
    },
  };
}

/** NATS JetStream messages, with the publisher's id in the header `Nats-Msg-Id`. */
export const nats = (options: NamedProducer = {}): Format => ({
  ...header({ ...options, idHeader: "Nats-Msg-Id" }),
  name: "nats",
});
