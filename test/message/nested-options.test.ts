import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { createVerify } from "../../src/webhooks/verify/verify.ts";
import { webhookRules } from "../../src/webhooks/webhook-rules.ts";
import { aManagement } from "../../src/brokers/rabbitmq/management.ts";
import { fingerprintMode } from "../../src/message/fingerprint.ts";
import { retentionPlan } from "../../src/operate/retention/plan.ts";

test("unknown options are named at every depth", () => {
  for (const [name, make] of Object.entries({
    "fingerprint.exclude": () => fingerprintMode({ by: "json", exclude: ["/at"] } as never),
    "verify.tolerance": () => webhookRules.verify({ scheme: "stripe", secret: "s", tolerance: 1 }, "verify"),
    "management.user": () => aManagement({ url: "http://localhost", user: "ann" }, "management"),
    "declared.partnerRetry": () => retentionPlan({ brokers: [], declared: { partnerRetry: 1 } as never }),
  }))
    assert.throws(make, {
      code: "invalid-option",
      message: new RegExp(`no option .*${name}\\. Did you mean`),
    });
});

test("a secret works with and without the line end of its file, and an empty one is refused", () => {
  const body = Buffer.from("{}");
  const accepts = (secret: string, signedWith: string): unknown => {
    const signature = createHmac("sha256", signedWith).update(body).digest("hex");
    const headers = new Headers({ "x-hub-signature-256": `sha256=${signature}` });
    return createVerify({ scheme: "github", secret }, Date.now)({ headers, body });
  };
  assert.deepEqual(
    [accepts("s\r\n", "s"), accepts("s ", "s "), accepts("s", "s\n"), accepts("s\n", "")],
    [true, true, false, false],
  );
  assert.throws(() => accepts("\n", ""), { code: "invalid-option" });
  const secret = `whsec_${Buffer.alloc(24, 7).toString("base64")}`;
  assert.ok(createVerify({ scheme: "standard-webhooks", secret: `${secret}\n` }, Date.now));
});
