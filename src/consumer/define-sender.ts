import { storeAfterMsOf } from "../webhooks/http-options.ts";
import { firstSecret } from "../webhooks/verify/verify.ts";
import { invalidOption } from "../errors.ts";
import { toFormat } from "../message/formats/formats.ts";
import { partNames, withParts, type PartOptions } from "../message/formats/parts.ts";
import { ofSender, type ChosenSender, type SenderDefinition } from "../message/senders/sender.ts";
import { checkNames, type OptionNames } from "../options/known-options.ts";
import { wholeNumber } from "../options/whole-number.ts";
import { webhookNames } from "./check-definition.ts";
import type { SenderWebhook, Webhook } from "./route-definition.ts";

/** What a route gives to its sender. The options of `Webhook` replace the sender's own choices, and `verify` replaces `secret`. */
export interface SenderOptions extends Omit<Webhook, "receiver" | "as4">, PartOptions {
  /** The secret as the vendor shows it. Give a list while you replace one. It may be missing until the route starts. */
  readonly secret?: string | readonly string[] | undefined;
  /** How far the signed time may be from this machine's, in milliseconds, if the sender signs a time. Default 300,000. */
  readonly toleranceMs?: number | undefined;
  /** Part of each message's id. Set it if two accounts or two vendors may choose the same id. If it changes, old messages are new again. */
  readonly producer?: string | undefined;
}

/** Makes the `webhook` of a route. `Event`: the type of `message.data`, such as `Stripe.Event`. Throws `invalid-option`. */
export type Sender<Needs extends string = never> = <Event = unknown>(
  options: SenderOptions & Readonly<Record<Needs, string | undefined>>,
  // Without a type argument, TypeScript infers `never` from the route around the call.
) => SenderWebhook<[Event] extends [never] ? unknown : Event>;

const definitionNames: OptionNames<SenderDefinition> = {
  name: true,
  needs: true,
  format: true,
  verify: true,
  handshake: true,
  sign: true,
  faultOfSecret: true,
  signatureHeaders: true,
  contentType: true,
  deliveredStatus: true,
  repeats: true,
  timeoutMs: true,
  maxBodyBytes: true,
};

/** Defines a sender of webhooks, for routes to use like the built-in ones. See docs/sources/own-senders.md. Throws `invalid-option`. */
export function defineSender<Needs extends string = never>(
  definition: SenderDefinition<Needs>,
): Sender<Needs> {
  const sender = definition as unknown as SenderDefinition;
  checkNames("defineSender: ", sender, definitionNames);
  const types = {
    name: "string",
    format: "function",
    verify: "function",
    repeats: "boolean",
    timeoutMs: "number",
  };
  for (const [name, type] of Object.entries(types))
    if (typeof sender[name as keyof typeof types] !== type)
      throw invalidOption(`defineSender: ${name} must be a ${type}.`);
  wholeNumber("defineSender: timeoutMs", sender.timeoutMs, 1, 10, 86_400_000);
  return (options) => webhookOf(sender, options);
}

function webhookOf(sender: SenderDefinition, options: SenderOptions): Webhook {
  const { receiver: _1, as4: _2, ...ofWebhook } = webhookNames;
  const needs = Object.fromEntries((sender.needs ?? []).map((name) => [name, true] as const));
  const ofFormat = { ...partNames, producer: true } as const;
  const known = { ...ofWebhook, ...ofFormat, ...needs, secret: true, toleranceMs: true } as const;
  checkNames(`${sender.name}: `, options, known);
  const { secret, toleranceMs, producer, verify } = options;
  if (verify !== undefined && (secret ?? toleranceMs) !== undefined)
    throw invalidOption(
      `${sender.name}: verify replaces the sender's check, so secret and toleranceMs would be ignored.`,
    );
  const among = (names: object): Record<string, unknown> =>
    Object.fromEntries(
      Object.entries(options).filter(([name, value]) => name in names && value !== undefined),
    );
  const needed = among(needs);
  const made = sender.format({ ...needed, secret: firstSecret(secret), producer });
  const format = withParts(options, toFormat(made));
  const formatOptions = Object.keys(among(ofFormat));
  const chosen: ChosenSender = { sender, format, secret, toleranceMs, needed, formatOptions };
  const preset = {
    ...(!sender.repeats && { keepFailed: true }),
    storeAfterMs: storeAfterMsOf(sender),
    settledStatus: sender.deliveredStatus,
    maxBodyBytes: sender.maxBodyBytes,
    [ofSender]: chosen,
  };
  return { ...preset, ...among(ofWebhook) };
}
