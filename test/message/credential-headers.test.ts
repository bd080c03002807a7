import assert from "node:assert/strict";
import { test } from "node:test";
import { looksSecret, storedSecretsPattern } from "../../src/message/credential-headers.ts";

test("a key of a webhook, a client or an app is secret, but not its id or a keyword", () => {
  const secret = [
    "x-webhook-key",
    "x-client-key",
    "x-app-key",
    "x-app-key-v2",
    "private_key",
    "x-private-key-pem",
    "x-auth",
    "x-authorization",
  ];
  const names = [
    ...secret,
    "x-webhook-key-id",
    "x-client-key-id",
    "x-whatsapp-keyword",
    "key",
    "sig",
    "code",
  ];
  const stored = new RegExp(storedSecretsPattern());
  const isScrubbed = (name: string): boolean => stored.test(JSON.stringify({ [name]: "value" }));
  assert.deepEqual([names.filter(looksSecret), names.filter(isScrubbed)], [secret, secret]);
});
