import { invalidOption } from "../../errors.ts";
import type { Verify } from "../../webhooks/verify/verify.ts";
import { anything, checkOptions, mustBe, required } from "../../util/options/option-rules.ts";

/** What the receiver uses of `new OAuth2Client()` of `google-auth-library`. */
export interface OAuth2ClientLike {
  getFederatedSignonCertsAsync(): Promise<unknown>;
  verifyIdToken(options: { idToken: string; audience: string }): Promise<{
    getPayload(): { readonly email?: string; readonly email_verified?: boolean } | undefined;
  }>;
}

/** How to check the token that Pub/Sub sends with each request. */
export interface PushTokenOptions {
  /** `new OAuth2Client()` of `google-auth-library`. It needs no credentials. It downloads and caches Google's public certificates. */
  readonly client: OAuth2ClientLike;
  /** The subscription's `--push-auth-token-audience`. If it has none, give the URL of its push endpoint. */
  readonly audience: string;
  /** The e-mail address in the subscription's `--push-auth-service-account`. */
  readonly serviceAccount: string;
}

/** Makes the function that checks requests. It passes the reason of a refusal to `refused`. Throws `invalid-option`. */
export function verifyPushToken(options: PushTokenOptions, refused: (reason: string) => void): Verify {
  if (typeof (options as Partial<PushTokenOptions> | undefined)?.client?.verifyIdToken !== "function") {
    throw invalidOption(
      "verify must be { client: new OAuth2Client(), audience, serviceAccount }, with the client of google-auth-library. Otherwise " +
        "anyone could send messages. Set verify: false if Cloud Run or a proxy lets only the subscription's account in.",
    );
  }
  checkOptions("verify.", options, {
    client: anything,
    // Without an audience, the library accepts tokens that were made for any other service.
    audience: required(
      mustBe(
        "the audience of the subscription's tokens",
        (value) => typeof value === "string" && value !== "",
      ),
    ),
    // Any Google account can get a token for any audience.
    serviceAccount: required(
      mustBe(
        "the e-mail address of the subscription's account",
        (value) => typeof value === "string" && /^[^@\s]+@[^@\s]+$/.test(value),
      ),
    ),
  });
  const { client, audience, serviceAccount } = options;

  const faultOf = async (headers: Headers): Promise<string | undefined> => {
    const idToken = /^Bearer +(\S+)$/i.exec(headers.get("authorization") ?? "")?.[1];
    if (idToken === undefined) return "it has no token. Give the subscription a --push-auth-service-account";
    // If the certificates cannot be downloaded, nothing is known about the token. The receiver then answers 503.
    await client.getFederatedSignonCertsAsync();
    // The library's errors quote the token, so they must not reach the log.
    const ticket = await client.verifyIdToken({ idToken, audience }).catch(() => undefined);
    if (ticket === undefined)
      return `its token has expired, is not signed by Google, or is not for the audience ${audience}`;
    const { email, email_verified: isVerified } = ticket.getPayload() ?? {};
    return isVerified === true && email === serviceAccount
      ? undefined
      : `its token is not from ${serviceAccount}`;
  };

  return async ({ headers }) => {
    const fault = await faultOf(headers);
    if (fault !== undefined) refused(`A push request was refused, because ${fault}.`);
    return fault === undefined;
  };
}
