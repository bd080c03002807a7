import { echoPattern } from "./hide-echo.ts";
import { pointerTree } from "./json-pointer.ts";

/** What a consumer hides from operators. Its store carries this to every part that shows or logs something. */
export interface Hidden {
  readonly redact?: readonly string[] | undefined;
  readonly redactHeaders?: readonly string[] | undefined;
}

/** The option of `postgres` by which a consumer gives its store a `Hidden`. A destination finds that in its context. */
export const ownHidden: unique symbol = Symbol.for("transactional-inbox.own-hidden") as never;

/** Returns the `echoPattern` of the hidden fields, if there are any. */
export const echoOf = ({ redact = [] }: Hidden = {}): RegExp | undefined =>
  redact.length > 0 ? echoPattern(pointerTree(redact, "redact")) : undefined;
