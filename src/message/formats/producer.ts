import { invalidOption, unlessThrown } from "../../errors.ts";
import { checkIdentity } from "../check-message.ts";
import { showValue } from "../../util/show-value.ts";
import { refuseInvisible } from "../check-name.ts";
import { anything, checkOptions, type OptionRules } from "../../util/options/option-rules.ts";
import { partRules, type PartOptions } from "./parts.ts";

/** For formats whose messages do not name their producer. */
export interface RequiredProducer {
  /**
   * The application that chose the ids, such as `"shop"`. It is part of every identity. Do not name a topic, queue or path,
   * because the same message may come through another one.
   */
  readonly producer: string;
}

/** For webhooks. */
export interface ProducerOption extends PartOptions {
  /** Who sends the webhooks. Needed only if several senders use the same format. Default: the format's name, or the shop. */
  readonly producer?: string | undefined;
}

/** `RequiredProducer` as formats take it. */
export interface NamedProducer {
  /**
   * The application that chose the ids, such as `"shop"`. It is part of every identity, so never change it. Required, unless all
   * messages come from your own code. If each topic, queue or path has its own producer, give a function that names it.
   *
   * @remarks
   * The function gets the Kafka topic, NATS subject, queue, subscription, webhook path or file name. With `sqs`, it gets the topic's ARN
   * for a notification of SNS. If it throws or returns nothing, the message goes to quarantine.
   */
  readonly producer?: string | ((channel: string) => string | undefined) | undefined;
}

/** For a format that takes `producer`. `producerReader` checks its value. */
export const producerRules: OptionRules<ProducerOption> = { ...partRules, producer: anything };

/** Checks the options of a format for webhooks. Throws `invalid-option`. */
export function checkProducerOption(format: string, options: ProducerOption, ownRules?: object): void {
  checkOptions(`${format}: `, options, { ...producerRules, ...ownRules });
  checkName(options.producer ?? undefined);
}

function checkName(producer: string | undefined): void {
  refuseInvisible("producer", producer);
  if (producer === undefined || checkIdentity({ id: "id", producer }) === undefined) return;
  throw invalidOption(
    `producer must name the application that chose the ids, such as producer: "shop"; got ${showValue(producer)}.`,
  );
}

/** Returns a function that names the producer of a delivery. A message from code has no channel. Throws `invalid-option`. */
export function producerReader({
  producer,
}: NamedProducer): (channel: string | undefined) => string | undefined {
  if (typeof producer !== "function") {
    checkName(producer);
    return () => producer;
  }
  // A format never throws. The message is rejected because it has no producer.
  return (channel) => (channel === undefined ? undefined : unlessThrown(() => producer(channel)));
}
