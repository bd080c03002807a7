import { isError } from "../../util/is-error.ts";

/** A field of a check's result. */
export type Field = readonly [name: string, value: unknown];

/** These speak of the request, and not of a payment. */
const aboutRequest =
  /^(?:is_?)?(?:signature_?)?(?:valid|verified|ok|genuine|authentic|authenticated|match|matches)$/i;
const explaining =
  /^(?:err|errors?|error_?(?:code|message|description)|status(?:_?code|_?text)?|verification_?status|result|verdict|reasons?|message|code|details?)$/i;
const flag = /^(?:is_?)?(?:success|successful|authori[sz]ed|allowed|passed|invalid|failed|failure)$/i;

/** Includes the getters with which a class gives its verdict. */
export function fieldsOf(result: object): readonly Field[] {
  const inherited = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(result) ?? {});
  const getters = Object.keys(inherited).filter(
    (name) => inherited[name]!.get !== undefined && [aboutRequest, flag].some((one) => one.test(name)),
  );
  return [...Object.keys(result), ...getters].map((name) => [name, Reflect.get(result, name)]);
}

/** Returns the fields that are more than a verdict and its reason. An event has some. */
export const dataOf = (fields: readonly Field[]): readonly Field[] =>
  fields.filter(
    ([name, value]) =>
      value !== undefined &&
      value !== null &&
      ![aboutRequest, explaining, flag].some((one) => one.test(name)),
  );

/** Whether a field refuses the request itself, as `valid: false` does. A decoded event cannot hold an `Error`. */
export function refusesRequest([name, value]: Field): boolean {
  if (aboutRequest.test(name)) return !value || value === "false";
  if (/^verification_?status$/i.test(name)) return value === "FAILURE";
  return isError(value) || (/^(?:is_?)?invalid$/i.test(name) && value === true);
}
