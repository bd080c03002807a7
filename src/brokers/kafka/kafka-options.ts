import { receiveMessage } from "../../message/create-message.ts";
import type { Format } from "../../message/formats/format.ts";
import { toFormat, type FormatChoice } from "../../message/formats/formats.ts";
import { isRejected } from "../../message/message.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { anything, aWholeNumber, checkOptions, mustBe, required } from "../../util/options/option-rules.ts";
import { aTenant } from "../source-rules.ts";
import type { KafkaClient } from "./kafka-client.ts";

export interface KafkaOptions {
  /** `confluent(...)` or `kafkajs(...)`. */
  readonly client: KafkaClient;
  /** The names of existing topics. */
  readonly topics: readonly string[];
  /** The consumer group. Use the same for all processes of a consumer, and for nothing else. */
  readonly groupId: string;
  /**
   * The route's `format`. It comes with `...route`. For records without ids, give the route no format, and
   * `protect: offsets()`.
   */
  readonly identity?: FormatChoice | undefined;
  /** The tenant of all messages. Default: none. */
  readonly tenant?: string | undefined;
}

/** The checked options, with constants that only tests change. */
export interface KafkaSettings extends Omit<KafkaOptions, "identity"> {
  /** `undefined` for records without ids. */
  readonly format: Format | undefined;
  /** How often to commit offsets. After a crash, records since the last commit are read again. */
  readonly commitIntervalMs: number;
  /** How long messages in hand may take to finish when a partition is taken away. The whole group may wait for it. */
  readonly revokeTimeoutMs: number;
  /** How many records of a partition to read after the first unsettled one. */
  readonly maxAhead: number;
  /** The source fails if no broker answers for this time. */
  readonly brokerTimeoutMs: number;
}

/** Checks the options. Throws `invalid-option`. */
export function kafkaSettings(options: KafkaOptions): KafkaSettings {
  checkOptions("kafka: ", options, {
    client: required(
      mustBe(
        "made by confluent(...) or kafkajs(...)",
        (value) => typeof (value as Partial<KafkaClient> | undefined)?.open === "function",
      ),
    ),
    topics: required(
      mustBe(
        "a list of one or more topic names",
        (value) => Array.isArray(value) && value.length > 0 && value.every(isTopic),
      ),
    ),
    groupId: required(mustBe("a text", (value) => typeof value === "string" && value !== "")),
    identity: anything,
    tenant: aTenant,
  });
  const { client, topics, groupId, identity, tenant } = options;
  if (new Set(topics).size !== topics.length) refuseOption("kafka: topics must name each topic once", topics);
  if (identity === undefined) checkTenant(tenant);
  return {
    client,
    topics: [...topics],
    groupId,
    tenant,
    format: identity === undefined ? undefined : toFormat(identity),
    commitIntervalMs: 1_000,
    revokeTimeoutMs: Math.min(15_000, Math.floor(client.rebalanceTimeoutMs / 2)),
    maxAhead: 100_000,
    brokerTimeoutMs: 300_000,
  };
}

/** Without a format, only the tenant can make an identity invalid. */
function checkTenant(tenant: unknown): void {
  const received = receiveMessage({ tenant, producer: "topic", id: "id", payload: null });
  if (isRejected(received)) refuseOption(`tenant: ${received.rejected.text}`, tenant);
}

/** Whether this can be the name of a topic. */
export const isTopic = (topic: unknown): topic is string =>
  typeof topic === "string" && /^[a-zA-Z0-9._-]{1,249}$/.test(topic);

/** Returns a setting of a client's configuration that is a time in milliseconds, up to a day. Throws `invalid-option`. */
export function timeIn(
  config: Readonly<Record<string, unknown>>,
  setting: string,
  least = 1,
): number | undefined {
  const value = config[setting] ?? undefined;
  if (value !== undefined) aWholeNumber(least, 86_400_000)(value, setting);
  return value as number | undefined;
}

/** Throws `invalid-option` unless a client's configuration is an object without the `reserved` settings. */
export function checkConfig(name: string, config: unknown, reserved: readonly string[] = []): void {
  if (typeof config !== "object" || config === null)
    refuseOption(`${name}: config must be an object`, config);
  for (const [setting, value] of Object.entries(config))
    if (reserved.includes(setting))
      refuseOption(`${name}: leave out ${setting}, which cannot be set here`, value);
}
