import assert from "node:assert/strict";
import { test } from "node:test";
import { inboxConsole } from "../../src/console.ts";
import { ConsumerService } from "../../src/integrations/nestjs/consumer-service.ts";
import { InboxInstrumentation } from "../../src/opentelemetry.ts";
import { prometheus } from "../../src/prometheus.ts";
import { certification, createTestKit } from "../../src/testing.ts";
import { signedRequests } from "../../src/testing/signed-request.ts";
import { declaring } from "./support.ts";

const { consumer, route } = declaring({ handler: () => undefined });
const messages = [{ payload: 1 }, { payload: 2 }];
const app = { get: () => undefined as never };

const calls = {
  createTestKit: (more: object) => createTestKit(more),
  certification: (more: object) => certification({ consumer, route, messages, prepare() {}, ...more }),
  "kit.webhook": (more: object) => signedRequests({ scheme: "stripe", secret: "whsec_a", json: {}, ...more }),
  inboxConsole: (more: object) => inboxConsole({ consumer, who: () => undefined, ...more }),
  prometheus: (more: object) => prometheus(more),
  InboxInstrumentation: (more: object) => new InboxInstrumentation(more),
  ConsumerModule: (more: object) => new ConsumerService({ consumer, ...more }, app, () => undefined).consumer,
};

for (const [call, wrong, message] of [
  ["createTestKit", { prepar: 1 }, /no option prepar\. Did you mean prepare\?/],
  ["createTestKit", { prepare: "create table a ()" }, /prepare must be a function/],
  ["certification", { ignores: [] }, /no option ignores\. Did you mean ignore\?/],
  ["certification", { ignore: "entry.token" }, /ignore must be a list of texts/],
  ["certification", { messages: undefined }, /at least two messages/],
  ["kit.webhook", { header: {} }, /no option header\. Did you mean headers\?/],
  ["inboxConsole", { basepath: "/ops" }, /no option basepath\. Did you mean basePath\?/],
  ["inboxConsole", { basePath: "ops" }, /basePath must be a path such as/],
  ["inboxConsole", { who: undefined }, /who must be a function/],
  ["prometheus", { stor: 1 }, /no option prometheus: stor\. Did you mean store\?/],
  ["InboxInstrumentation", { loger: 1 }, /loger\. Did you mean logger\?/],
  ["ConsumerModule", { arund: 1 }, /arund\. Did you mean around\?/],
  ["ConsumerModule", { run: "no" }, /run must be true or false/],
] as const)
  test(`${call} refuses a wrong ${Object.keys(wrong)[0]}`, async () => {
    await assert.rejects(async () => calls[call](wrong), { code: "invalid-option", message });
  });
