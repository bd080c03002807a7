import assert from "node:assert/strict";
import { createHmac, generateKeyPairSync, sign } from "node:crypto";
import test from "node:test";
import { signingKey } from "../../src/brokers/http/request-headers.ts";
import { createVerify } from "../../src/webhooks/verify/verify.ts";

const { publicKey, privateKey } = generateKeyPairSync("ed25519");
const bytes = Buffer.from(publicKey.export({ format: "jwk" }).x!, "base64url");
const secret = `whpk_${bytes.toString("base64")}`;

test("a public key verifies v1a signatures, and no HMAC", () => {
  const verify = createVerify({ scheme: "standard-webhooks", secret }, () => 5_000);
  const accepts = (signature: string, body = "{}"): unknown =>
    verify({
      headers: new Headers({ "webhook-id": "1", "webhook-timestamp": "5", "webhook-signature": signature }),
      body: Buffer.from(body),
    });
  const genuine = `v1a,${sign(null, Buffer.from("1.5.{}"), privateKey).toString("base64")}`;
  assert.equal(accepts(`v1a,short ${genuine}`), true);
  assert.equal(accepts(genuine, "[]"), false);
  for (const key of [bytes, Buffer.from(secret, "base64")])
    assert.equal(accepts(`v1,${createHmac("sha256", key).update("1.5.{}").digest("base64")}`), false);
});

test("half of a key pair is refused wherever a secret is needed", () => {
  const refused = { code: "invalid-option" };
  assert.throws(() => signingKey(secret), refused);
  assert.throws(() => createVerify({ scheme: "stripe", secret }, () => 0), refused);
  for (const wrong of [secret.replace("whpk", "whsk"), "whpk_AAAA"])
    assert.throws(() => createVerify({ scheme: "standard-webhooks", secret: wrong }, () => 0), refused);
});
