import { jsonOf } from "../../message/json-document.ts";
import { isError } from "../../util/is-error.ts";
import { holdsWhenCheckedAgain } from "./check-again.ts";
import { isDecodedEvent } from "./decoded-event.ts";
import { saysNo } from "../../webhooks/verify/says-no.ts";
import type { SignedRequest } from "../../message/senders/sender.ts";
import { isResponse } from "../../webhooks/answer/stored-response.ts";
import { explicitForms, guesses, warnOfCheck, type ArrivedRequest } from "../../webhooks/verify/verify.ts";

/**
 * Makes a `verify` function of a vendor's check, and guesses from its result whether it said yes. The request is refused if the check throws,
 * or returns `false`, `null`, an error, a `Response` that is not 2xx, or a verdict such as `{ valid: false }`.
 *
 * @deprecated Give `verify` a function that returns `true` for a genuine request. For a library that throws, use `unlessThrows`.
 */
export function verifiedBy(
  check: (request: ArrivedRequest) => unknown,
): (request: SignedRequest) => Promise<boolean> {
  const warnedOf = new Set<string>();

  async function verify(signed: SignedRequest): Promise<boolean> {
    // The result has the narrower type so that a test can call it with only the headers and the body.
    const request = signed as ArrivedRequest;
    try {
      const result = await check(request);
      if (typeof result === "boolean") return result;
      if (result === null || isError(result)) return false;
      const isLetIn = await readsAsYes(result, request.body, (body) => check({ ...request, body }));
      // A result that reads like a no has its own warning, which the genuine requests before it do not use up.
      const kind = `${isLetIn} ${result !== undefined && saysNo(result)}`;
      if (!warnedOf.has(kind)) {
        warnedOf.add(kind);
        const guess = isLetIn
          ? "let the request in, which may be forged"
          : "refused the request, which may be genuine";
        warnOfCheck(
          request,
          `The check in verifiedBy returned neither true nor false. verifiedBy had to guess, and ${guess}. verifiedBy is deprecated. ${explicitForms}`,
        );
      }
      return isLetIn;
    } catch {
      return false;
    }
  }
  return Object.assign(verify, { [guesses]: true });
}

async function readsAsYes(
  given: unknown,
  body: Uint8Array,
  checkAgain: (body: Uint8Array) => unknown,
): Promise<boolean> {
  const result = await whole(given);
  // A check that only throws returns nothing for a genuine request.
  if (result === undefined || !saysNo(result)) return true;
  if (isResponse(given) || !isDecodedEvent(result, body)) return false;
  return holdsWhenCheckedAgain(result as object, body, async (other) => whole(await checkAgain(other)));
}

/** Waits for all parts of a result. A service that checks signatures may answer 200, and say no in its body. */
async function whole(result: unknown): Promise<unknown> {
  if (Array.isArray(result)) return Promise.all(result);
  if (!isResponse(result) || saysNo(result) || result.bodyUsed) return result;
  const text = (await result.text()).trim();
  return jsonOf(text) ?? (text || undefined);
}
