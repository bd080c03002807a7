import assert from "node:assert/strict";
import test from "node:test";
import { schemes } from "../../src/message/senders/older-names.ts";
import { createLog } from "../../src/observe/log.ts";
import { receiverLog, verifyOf } from "../../src/webhooks/verify/verify.ts";
import { keepLog } from "../support/log.ts";

/** Returns what is logged for a request with a wrong signature. */
function loggedFor(scheme: keyof typeof schemes, secret: string): string {
  const { logger, logged } = keepLog();
  const seconds = String(Math.floor(Date.now() / 1_000));
  const headers = new Headers({
    "stripe-signature": `t=${seconds},v1=00`,
    "webhook-id": "1",
    "webhook-timestamp": seconds,
  });
  const request = { headers, body: Buffer.from("{}"), [receiverLog]: createLog(logger) };
  assert.equal(
    verifyOf(
      { sender: schemes[scheme], secret, toleranceMs: undefined, needed: {} },
      Date.now,
    )(request as never),
    false,
  );
  return logged.join("\n");
}

test("a failed check names a secret in the wrong form, and does not print it", () => {
  for (const [scheme, secret, hint] of [
    ["stripe", "sk_test_Private", /API key/],
    ["stripe", '"whsec_Private"', /quote/],
    ["github", "'Private'", /quote/],
    ["standard-webhooks", "polar_whs_Private", /base64/],
  ] as const) {
    assert.match(loggedFor(scheme, secret), hint);
    assert.doesNotMatch(loggedFor(scheme, secret), /Private/);
  }
  for (const scheme of ["stripe", "github", "standard-webhooks"] as const)
    assert.equal(loggedFor(scheme, "whsec_Private"), "");
});
