import { MIMEType, type MIMEParams } from "node:util";
import { unlessThrown } from "../../errors.ts";

// MIMEType takes quadratic time for a run of spaces.
const maxLength = 2_048;

// MIMEType skips or shortens a malformed parameter. A message could then be read from another part, so such a text is refused.
const wellFormed = /^[^;"]+(?:;\s*(?:[\w*.+-]+\s*=\s*(?:[!#-:<-~]+|"(?:[^"\\\p{Cc}]|\\[ -~])*")\s*)?)*$/u;

/** Returns the parameters of a content type, or `undefined` if it is malformed. If a parameter occurs twice, the first one counts. */
export function parametersOf(contentType: string): MIMEParams | undefined {
  if (contentType.length > maxLength || !wellFormed.test(contentType)) return undefined;
  // MIME allows spaces around an equals sign, but MIMEType does not. So those outside of quotes are removed.
  return unlessThrown(() => new MIMEType(contentType.replace(/("(?:[^"\\]|\\.)*")|\s+/g, "$1")).params);
}
