import { isDate, isUint8Array } from "node:util/types";
import { InboxError } from "../errors.ts";
import { checkContent, checkIdentity, storableKey } from "../message/check-message.ts";
import { isName } from "../message/check-name.ts";
import { computeFingerprint } from "../message/fingerprint.ts";
import { maxConsumerBytes, maxEffectBytes, maxEffectFieldBytes } from "../message/limits.ts";
import { nearMissFinder } from "../message/near-miss.ts";
import { isLongerThan } from "../message/text-rules.ts";
import { showValue } from "../util/show-value.ts";
import { refuseUnknownNames } from "../util/options/unknown-names.ts";
import type { EffectAddress } from "../store/effects/cancel.ts";
import type { AskedEffect, NewEffect } from "../store/effects/effect.ts";
import { oneReading, type Clock } from "./clock.ts";
import { effectDigest, isDerivedEffectId } from "./effect-id.ts";
import type { EffectInput, EffectTarget } from "./effect.ts";
import { jsonText, type NotJsonError } from "./json-text.ts";

/** A hundred years. */
const longestMs = 3_155_760_000_000;
/** Thirty years. A time in seconds, or a date as a delay, is off by more than 50. */
const longestDelayMs = 0.3 * longestMs;

const noHeaders: Readonly<Record<string, string>> = {};

const fields: Record<keyof EffectInput, true> = {
  id: true,
  destination: true,
  payload: true,
  json: true,
  key: true,
  type: true,
  time: true,
  headers: true,
  tenant: true,
  delayMs: true,
  notBefore: true,
  lifetimeMs: true,
};

const nearMissIn = nearMissFinder(fields, (name) => {
  const text = `There is no option send: ${showValue(name).slice(1, -1)}. It is ignored.`;
  process.emitWarning(text, { code: "INBOX_OPTION" });
});

/** The effect itself may be given to `cancel`. */
const targetFields = { ...fields, producer: true } as const;

/** What a consumer adds to its effects. */
export interface EffectContext {
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly clock?: Clock | undefined;
  /** The `oneReading` of that clock, if several effects are stored together. */
  readonly now?: (() => number) | undefined;
  /** The size of what the inbox has accepted and the effect may pass on. It is added to each limit of size. */
  readonly acceptedBytes?: (() => number) | undefined;
}

/** Checks an effect and returns it in its stored form. Throws `invalid-effect`. */
export const checkEffect = (
  producer: string,
  input: EffectInput,
  context: EffectContext | undefined,
): NewEffect => newEffect(readEffect(producer, (input as EffectInput | null)?.id, input, context));

/**
 * Checks an effect but leaves out its digests, which take as long as everything else. `id` replaces the input's. Throws
 * `invalid-effect`.
 */
export function readEffect(
  producer: string,
  id: unknown,
  input: Omit<EffectInput, "id">,
  { headers: added, clock, now = oneReading(clock), acceptedBytes }: EffectContext = {},
): AskedEffect {
  if (typeof input !== "object" || input === null) {
    throw invalid(undefined, `An effect must be an object, not ${showValue(input)}.`);
  }
  const { destination, key, type, tenant, lifetimeMs } = input;
  const { payload, headers: own } = bodyOf(id, input);
  const headers = added === undefined ? (own ?? noHeaders) : { ...added, ...own };
  checkDestination(id, destination);
  const candidate = { destination, tenant, producer, id, payload, key, type, time: input.time, headers };
  const fault = (nearMissIn(input) ?? checkIdentity(candidate) ?? checkContent(candidate))?.text;
  if (fault !== undefined) throw invalid(id, fault.replace("The message has", "It has"));
  const excess = excessOf(candidate, 0) && excessOf(candidate, acceptedBytes?.() ?? 0);
  if (excess !== undefined) throw invalid(id, excess);
  const delayMs = delayOf(id, input, now);
  // Without a time, the database dates it. That would miss the kit's time, and be a moment off `notBefore`, which at midnight is another day.
  const byKit = clock?.aheadMs ? new Date(Date.now() + clock.aheadMs + (delayMs ?? 0)) : undefined;
  const time = input.time ?? (delayMs === undefined ? undefined : input.notBefore) ?? byKit;
  checkMs(id, "lifetimeMs", lifetimeMs);
  return {
    destination,
    tenant: tenant ?? "",
    producer,
    id: id as string,
    key: storableKey(key),
    type,
    // The effect is stored later, and the caller may reuse its objects before that.
    time: time === undefined ? undefined : new Date(time.getTime()),
    headers: headers === input.headers ? { ...headers } : headers,
    payload: payload === null || typeof payload === "string" ? payload : Buffer.from(payload),
    delayMs,
    lifetimeMs: lifetimeMs === undefined ? undefined : Math.max(0, Math.ceil(lifetimeMs)),
  };
}

/** With its digest and its fingerprint. */
export function newEffect(asked: AskedEffect): NewEffect {
  const { payload } = asked;
  const bytes = typeof payload === "string" ? Buffer.from(payload) : payload;
  // V8 is slow to add properties after a spread, so the new ones come first.
  return {
    digest: effectDigest(asked.destination, asked),
    fingerprint: computeFingerprint("b", bytes).digest,
    ...asked,
    payload: bytes,
  };
}

/** Checks the name of an effect to cancel. `own`: the default producer. Throws `invalid-effect` or `invalid-option`. */
export function checkTarget(own: string | undefined, target: EffectTarget): EffectAddress {
  // With a misspelt tenant, it would be another effect.
  refuseUnknownNames("cancel: ", target, targetFields);
  const { destination, id, tenant = "", producer = own } = target;
  const fault = isName(destination, maxConsumerBytes)
    ? checkIdentity({ tenant, producer, id })?.text.replace("The message has", "It has")
    : `Its destination must be a name, not ${showValue(destination)}.`;
  if (fault !== undefined) throw invalid(id, fault, "cancelled");
  return withAddress({ destination, tenant, producer: producer!, id });
}

/** Adds what the store needs to find an effect. */
export const withAddress = <Named extends Omit<EffectAddress, "digest" | "mayBeBundled">>(
  effect: Named,
): Named & EffectAddress => ({
  ...effect,
  digest: effectDigest(effect.destination, effect),
  mayBeBundled: isDerivedEffectId(effect.id),
});

/** Returns the payload, and for `json` adds its content type to the headers. */
function bodyOf(
  id: unknown,
  input: Omit<EffectInput, "id">,
): Pick<AskedEffect, "payload"> & Pick<EffectInput, "headers"> {
  const { payload, json, headers } = input;
  if ((payload === undefined) === (json === undefined)) {
    throw invalid(id, "Give either payload or json, not both.");
  }
  if (payload !== undefined) {
    if (payload === null || typeof payload === "string" || isUint8Array(payload)) return { payload, headers };
    throw invalid(
      id,
      `The payload must be bytes, a string or null, not ${showValue(payload)}. Give other values as json.`,
    );
  }
  let text: string;
  try {
    text = jsonText(json);
  } catch (error) {
    throw invalid(id, `Its json cannot be written as JSON. ${(error as NotJsonError).message}`);
  }
  const typed = Object.keys(headers ?? {}).some((name) => name.toLowerCase() === "content-type");
  return { payload: text, headers: typed ? headers : { ...headers, "content-type": "application/json" } };
}

/** Says which part of an effect is too large, if each may have `extra` bytes more than its limit. */
function excessOf({ payload, key, headers }: Omit<EffectInput, "id">, extra: number): string | undefined {
  const [most, mostOfField] = [maxEffectBytes + extra, maxEffectFieldBytes + extra];
  if (typeof payload === "string" ? isLongerThan(payload, most) : (payload?.byteLength ?? 0) > most)
    return `Its body is over ${most} bytes. Store the data elsewhere, and send its address.`;
  if (isLongerThan(key ?? "", mostOfField)) return `Its key is over ${mostOfField} bytes.`;
  let all = "";
  for (const name in headers) all += name + headers[name]!;
  return isLongerThan(all, mostOfField) ? `Its headers are over ${mostOfField} bytes together.` : undefined;
}

function checkDestination(id: unknown, destination: unknown): void {
  if (!isName(destination, maxConsumerBytes)) {
    throw invalid(
      id,
      `The destination must be a name of 1 to ${maxConsumerBytes} bytes, not ${showValue(destination)}.`,
    );
  }
}

/** Returns how long an effect must wait, or `undefined` if it is due now. */
function delayOf(id: unknown, input: Omit<EffectInput, "id">, now: () => number): number | undefined {
  const { delayMs, notBefore } = input;
  if (delayMs !== undefined && notBefore !== undefined)
    throw invalid(id, "Give either delayMs or notBefore, not both.");
  if (notBefore !== undefined && (!isDate(notBefore) || Number.isNaN(notBefore.getTime())))
    throw invalid(id, `notBefore must be a valid Date, not ${showValue(notBefore)}.`);
  const ms = notBefore === undefined ? delayMs : notBefore.getTime() - now();
  if (ms === undefined) return undefined;
  if (typeof ms === "number" && Math.abs(ms) <= longestDelayMs) return ms > 0 ? Math.ceil(ms) : undefined;
  throw invalid(
    id,
    notBefore === undefined
      ? `delayMs must be a number of milliseconds, at most 30 years either way, not ${showValue(ms)}. Give a date as notBefore.`
      : `notBefore must be within 30 years of now, not ${notBefore.toISOString()}. For a time in seconds, give new Date(seconds * 1000).`,
  );
}

/** A negative number is a time that has passed, such as a due date less now. */
function checkMs(id: unknown, field: string, value: number | undefined): void {
  if (value === undefined || (typeof value === "number" && value > -Infinity && value <= longestMs)) return;
  throw invalid(id, `${field} must be a number of milliseconds, at most 100 years, not ${showValue(value)}.`);
}

const invalid = (id: unknown, why: string, what = "sent"): InboxError =>
  new InboxError("invalid-effect", `The effect ${showValue(id)} cannot be ${what}. ${why}`);
