import { withoutCredentials } from "../../util/url-credentials.ts";
import { percentDecoded } from "../../util/percent-decoded.ts";

/** Removes secrets from a text. */
export type Redact = (text: string) => string;

/**
 * Hides the user and password of each URL in a text, and the passwords of DATABASE_URL and PGPASSWORD anywhere in it: drivers quote
 * them in their errors.
 */
export function redactFor(env: Readonly<Record<string, string | undefined>>): Redact {
  const secrets = [...passwordsOf(env["DATABASE_URL"] ?? ""), env["PGPASSWORD"] ?? ""].filter(
    ({ length }) => length >= 4,
  );
  return (text) => {
    let safe = withoutCredentials(text).replace(/(password=)[^&\s]*/gi, "$1***");
    for (const secret of secrets) safe = safe.replaceAll(secret, "***");
    return safe;
  };
}

function passwordsOf(text: string): readonly string[] {
  const written = /^[a-z+]+:\/\/[^:/@]*:(.*)@/i.exec(text)?.[1] ?? /[?&]password=([^&]*)/i.exec(text)?.[1];
  if (written === undefined) return [];
  const decoded = percentDecoded(written);
  return decoded === undefined ? [written] : [written, decoded];
}
