import { storeAfterMsOf } from "../webhooks/http-options.ts";
import { firstSecret } from "../webhooks/verify/verify.ts";
import { invalidOption } from "../errors.ts";
import { toFormat } from "../message/formats/formats.ts";
import type { Format } from "../message/formats/format.ts";
import type { ModeOption } from "../message/formats/modes.ts";
import { partRules, withParts, type PartOptions } from "../message/formats/parts.ts";
import { ofSender, type ChosenSender, type SenderDefinition } from "../message/senders/sender.ts";
import {
  aFlag,
  aFunction,
  aListOfTexts,
  anything,
  aText,
  aWholeNumber,
  checkOptions,
  required,
  type OptionRules,
} from "../util/options/option-rules.ts";
import { routeWebhookRules } from "./definition-rules.ts";
import type { SenderWebhook, Webhook } from "./route-definition.ts";

/** What a route gives to its sender. The options of `Webhook` replace the sender's own choices, and `verify` replaces `secret`. */
export interface SenderOptions<Event = unknown>
  extends Omit<Webhook, "receiver" | "as4">, PartOptions<Event> {
  /** The secret as the vendor shows it. Give a list while you replace one. It may be missing until the route starts. */
  readonly secret?: string | readonly string[] | undefined;
  /** How far the signed time may be from this machine's, in milliseconds, if the sender signs a time. Default 300,000. */
  readonly toleranceMs?: number | undefined;
  /** Part of each message's id. Set it if two accounts or two vendors may choose the same id. If it changes, old messages are new again. */
  readonly producer?: string | undefined;
}

/** Makes the `webhook` of a route. `Event`: the type of `message.data`, such as `Stripe.Event`. `Own`: more options. Throws `invalid-option`. */
export type Sender<Needs extends string = never, Own = unknown> = <Event = unknown>(
  options: SenderOptions<Event> & Own & Readonly<Record<Needs, string | undefined>>,
  // Without a type argument, TypeScript infers `never` from the route around the call.
) => SenderWebhook<[Event] extends [never] ? unknown : Event>;

const definitionRules: OptionRules<SenderDefinition> = {
  name: required(aText),
  needs: aListOfTexts,
  format: required(aFunction),
  verify: required(aFunction),
  handshake: aFunction,
  sign: aFunction,
  faultOfSecret: aFunction,
  signatureHeaders: aListOfTexts,
  keepHeaders: routeWebhookRules.keepHeaders,
  signsUrl: aFlag,
  contentType: aText,
  deliveredStatus: aWholeNumber(200, 299),
  repeats: required(aFlag),
  timeoutMs: required(aWholeNumber(10, 86_400_000)),
  maxBodyBytes: routeWebhookRules.maxBodyBytes,
};

/** Defines a sender of webhooks, for routes to use like the built-in ones. See docs/sources/own-senders.md. Throws `invalid-option`. */
export function defineSender<Needs extends string = never>(
  definition: SenderDefinition<Needs>,
): Sender<Needs> {
  const sender = definition as unknown as SenderDefinition;
  checkOptions("defineSender: ", sender, definitionRules);
  return (options) => webhookOf(sender, options);
}

function webhookOf(sender: SenderDefinition, options: SenderOptions & ModeOption): Webhook {
  const { receiver: _1, as4: _2, ...ofWebhook } = routeWebhookRules;
  const needs = Object.fromEntries((sender.needs ?? []).map((name) => [name, anything]));
  const ofFormat = { ...partRules, producer: anything };
  const rules = {
    ...ofWebhook,
    ...ofFormat,
    ...needs,
    secret: anything,
    toleranceMs: anything,
    livemode: aFlag,
  };
  checkOptions<object>(`${sender.name}: `, options, rules);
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
  const format = withParts(options, inMode(toFormat(made), options.livemode, sender.name));
  const formatOptions = Object.keys(among(ofFormat));
  const chosen: ChosenSender = { sender, format, secret, toleranceMs, needed, formatOptions };
  const preset = {
    storeAfterMs: storeAfterMsOf(sender),
    settledStatus: sender.deliveredStatus,
    maxBodyBytes: sender.maxBodyBytes,
    [ofSender]: chosen,
  };
  return { ...preset, ...among(ofWebhook) };
}

function inMode(format: Format, livemode: boolean | undefined, sender: string): Format {
  if (livemode === undefined) return format;
  if (format.modes !== undefined) return { ...format, modes: { ...format.modes, livemode } };
  throw invalidOption(`${sender}: There is no option livemode. To leave events out, give the route ignore.`);
}
