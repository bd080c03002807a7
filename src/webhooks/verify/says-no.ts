import { property } from "../../message/property.ts";
import { isError } from "../../util/is-error.ts";
import { isResponse } from "../answer/stored-response.ts";
import { fieldsOf, type Field } from "./verdict-fields.ts";

/** A verdict with one of these fields says yes only if the field is true. */
const yesField =
  /^(?:is_?)?(?:signature_?)?(?:valid|verified|ok|success|successful|genuine|authentic|authenticated|authori[sz]ed|allowed|passed|match|matches)$/i;
const errorField = /^(?:err|errors?|(?:is_?)?invalid|failed|failure)$/i;
const statusField = /^(?:status(?:_?code)?|result|verdict)$/i;
const noWord =
  /^(?:false|no|(?:fail(?:ure|ed)?|error|invalid|denied|rejected|refused|forbidden|unauthori[sz]ed|unverified|expired|mismatch)(?:[\s_:].*)?)$/is;

/** Where HTTP clients keep the body of an answer. */
const bodyFields = ["data", "result", "body"];

/**
 * Whether the result of a user's check is a refusal: nothing, an error, a word such as `"FAILURE"`, an HTTP status from 400, or a verdict such as
 * `{ valid: false }`. A function counts too, because it has checked nothing yet.
 */
export function saysNo(result: unknown): boolean {
  if (!result || typeof result === "function" || isError(result)) return true;
  if (typeof result === "string") return noWord.test(result);
  if (typeof result === "number") return result < 0 || (result >= 400 && result < 600);
  if (typeof result !== "object") return false;
  if (isResponse(result)) return result.status < 200 || result.status > 299;
  // One verdict for each event, or a pair such as [null, event].
  if (Array.isArray(result))
    return result.some((one) => one === false || (typeof one === "object" && one !== null && saysNo(one)));
  const bodies = [result, ...bodyFields.map((name) => property(result, name))];
  return bodies.some(isFailureOfPayPal) || fieldsOf(result, yesField).some(fieldSaysNo);
}

function fieldSaysNo([name, value]: Field): boolean {
  if (yesField.test(name)) return typeof value === "string" ? saysNo(value) : !value;
  if (errorField.test(name)) return Array.isArray(value) ? value.length > 0 : Boolean(value);
  return (
    statusField.test(name) &&
    (value === false || (Boolean(value) && typeof value !== "object" && saysNo(value)))
  );
}

function isFailureOfPayPal(body: unknown): boolean {
  const status = property(body, "verification_status") ?? property(body, "verificationStatus");
  return status !== undefined && status !== "SUCCESS";
}
