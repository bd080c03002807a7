import type { Format } from "../../message/formats/format.ts";
import { toFormat } from "../../message/formats/formats.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { anything, checkOptions } from "../../util/options/option-rules.ts";
import { routeRules, type RouteOptions } from "../source-rules.ts";
import { isFifoName } from "./raw-message.ts";
import type { SqsClient } from "./sqs-api.ts";

/** The options of `sqs`. */
export interface SqsSourceOptions extends RouteOptions {
  /** An `SQSClient` of `@aws-sdk/client-sqs`. You close it yourself. */
  readonly client: SqsClient;
  /** The URL of the queue, such as `https://sqs.eu-central-1.amazonaws.com/123456789012/orders`. */
  readonly queueUrl: string;
}

/** The checked options. */
export type SqsSettings = SqsSourceOptions & {
  readonly queueName: string;
  readonly fifo: boolean;
  readonly format: Format;
};

/** Checks the options of a source. Throws `invalid-option`. */
export function sqsSettings(options: SqsSourceOptions): SqsSettings {
  checkOptions("sqs: ", options, { ...routeRules, client: anything, queueUrl: anything });
  const queueName = checkQueue(options.client, options.queueUrl);
  return { ...options, queueName, fifo: isFifoName(queueName), format: toFormat(options.identity) };
}

/** Checks the client and the URL, and returns the queue's name. Throws `invalid-option`. */
export function checkQueue(client: unknown, queueUrl: unknown): string {
  if (typeof (client as Partial<SqsClient> | undefined)?.send !== "function") {
    refuseOption("client must be an SQSClient of @aws-sdk/client-sqs", client);
  }
  const url = typeof queueUrl === "string" && URL.canParse(queueUrl) ? new URL(queueUrl) : undefined;
  return (
    url?.pathname.split("/").at(-1) ||
    refuseOption(
      "queueUrl must be the URL of a queue, such as https://sqs.eu-central-1.amazonaws.com/123456789012/orders",
      queueUrl,
    )
  );
}
