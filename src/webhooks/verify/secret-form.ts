/** Says what looks wrong about a secret whose signature check has failed, without quoting it. A secret that looks right gives `undefined`. */
export function doubtAbout(sender: string, secret: string): string | undefined {
  if (/^(["'`]).*\1$/s.test(secret))
    return "begins and ends with a quote. Remove the quotes from its variable";
  if (sender === "stripe" && /^[prs]k_/.test(secret))
    return "looks like an API key. Use the signing secret of the webhook endpoint, which begins with whsec_";
  if (sender === "standard-webhooks" && /^(?!whsec_|whpk_)[a-z]+_/.test(secret))
    return "does not begin with whsec_, but is read as base64. If the vendor signs with the text itself, as Polar does for secrets from before 2026-09-08, pass `whsec_${btoa(secret)}`";
  return undefined;
}
