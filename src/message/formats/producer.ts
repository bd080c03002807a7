import { invalidOption } from "../../errors.ts";
import { checkIdentity } from "../check-message.ts";
import { printable, showValue } from "../../util/show-value.ts";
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
   * The application that chose the ids, such as `"shop"`. It is part of every identity, so never change it. Without it, the
   * topic or queue is the producer, with a warning: a copy that comes through another one is applied again.
   */
  readonly producer?: string | undefined;
}

/** For a format that takes `producer`. `producerReader` checks its value. */
export const producerRules: OptionRules<ProducerOption> = { ...partRules, producer: anything };

/** Checks the options of a format for webhooks. Throws `invalid-option`. */
export function checkProducerOption(format: string, options: ProducerOption): void {
  checkOptions(`${format}: `, options, producerRules);
  producerReader({ producer: options.producer ?? undefined });
}

/** Stands for a delivery's path, topic or queue, to find out whether a format takes that as the producer. */
export const anyChannel = "(any channel)";

// A wildcard may match any number of subjects.
const maxWarnings = 10;

/** Returns a function that names the producer of a delivery from its topic or queue. Throws `invalid-option`. */
export function producerReader(
  options: NamedProducer | undefined,
): (channel: string | undefined) => string | undefined {
  const producer = options?.producer;
  refuseInvisible("producer", producer);
  if (producer !== undefined) {
    if (checkIdentity({ id: "id", producer }) === undefined) return () => producer;
    throw invalidOption(
      `producer must name the application that chose the ids, such as producer: "shop"; got ${showValue(producer)}.`,
    );
  }
  const warned = new Set<string>([anyChannel]);
  return (channel) => {
    if (channel === undefined || warned.size > maxWarnings || warned.has(channel)) return channel;
    warned.add(channel);
    // Not shortened, because users copy it.
    const name = printable(JSON.stringify(channel));
    process.emitWarning(
      `The option producer is missing, so the producer is ${name}, where the message came from. A copy that comes through ` +
        `another topic or queue is applied again. To keep the stored ids, give producer: ${name}, with one source for each ` +
        "such name. Any other name makes all stored ids new.",
      { code: "INBOX_DEFAULT_PRODUCER" },
    );
    return channel;
  };
}
