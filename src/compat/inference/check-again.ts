import { isDeepStrictEqual } from "node:util";
import { ignore } from "../../errors.ts";
import { readJson, type JsonDocument } from "../../message/json-document.ts";
import { saysNo } from "../../webhooks/verify/says-no.ts";

/**
 * Whether a result of `verifiedBy`'s check is the event, and not a refusal that a forged body has copied. `resultFor` calls the check with
 * another body, which is not the signed one and has no fields that say no.
 *
 * If the check refuses that body with a verdict too, its first result was a verdict. If it throws or returns `false`, it may only have missed
 * those fields. Its first result was the event if it does the same for a changed body that has all fields.
 */
export async function holdsWhenCheckedAgain(
  first: object,
  sent: Uint8Array,
  resultFor: (body: Uint8Array) => Promise<unknown>,
): Promise<boolean> {
  const body = readJson(sent);
  // Only a body of JSON can be changed in these ways.
  if (typeof body === "string") return false;
  const isWhole = isDeepStrictEqual(first, body.value);
  if (!isWhole && !hasIdFrom(first, body)) return false;
  const check = (text: string): Promise<unknown> => resultFor(Buffer.from(`${text} `)).catch(ignore);
  const withoutNo = JSON.stringify(body.value, (name, field: unknown) =>
    saysNo({ [name]: field }) ? undefined : field,
  );
  // A check that returns the whole event may sign its JSON without white space. Any other may allow no further field.
  const complete = isWhole ? JSON.stringify(withMore(first)) : body.raw([])!;
  const result = (await check(withoutNo)) || (await check(` ${complete} `));
  return !result || !saysNo(result);
}

const hasIdFrom = (result: object, body: JsonDocument): boolean =>
  Object.entries(result).some(
    ([name, value]) =>
      /^(?:event_?)?id$/i.test(name) &&
      typeof value === "string" &&
      body.raw([])!.includes(JSON.stringify(value)),
  );

const withMore = (event: object): unknown =>
  Array.isArray(event) ? [...(event as unknown[]), event[0]] : { ...event, "inbox-changed": 1 };
