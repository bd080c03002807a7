// Rule: an operator can ask the other side about the key that `explain` shows.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { sent } from "../../../src/index.ts";
import { httpDestination, sqsDestination, webhookDestination, type Destination } from "../../../src/relay.ts";
import { secret } from "../../consumer/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { payouts } from "../quarantine/payouts.ts";

async function receiver(t: TestContext) {
  const got: IncomingHttpHeaders[] = [];
  const server = createServer((request, response) => (got.push(request.headers), response.end()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestEnd(t, () => void server.close());
  return { got, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

const both = ["Idempotency-Key", "webhook-id"];
const kinds: Record<string, [(url: string) => Destination, fields: string[]]> = {
  httpDestination: [(url) => httpDestination({ url }), ["Idempotency-Key"]],
  "a signed httpDestination": [(url) => httpDestination({ url, secret }), both],
  "a key in the option headers": [(url) => httpDestination({ url, headers: { "Idempotency-Key": "a" } }), []],
  webhookDestination: [
    (url) => webhookDestination({ endpoint: () => ({ url, secret }), allowPrivateAddresses: true }),
    both,
  ],
};
for (const [name, [make, fields]] of Object.entries(kinds))
  test(`with ${name}, explain has the keys that the receiver got`, async (t) => {
    const { got, url } = await receiver(t);
    const { request, run, admin, inbox } = await payouts(t, { options: make(url) });
    for (const [id, tenant] of [["po/1"], ["po.2"], ["po/ü"], ["po/4", "acme"]] as const) {
      await request(id, { tenant });
      await run();
      const keys = fields.map((field) => ({ field, value: got.at(-1)![field.toLowerCase()] as string }));
      assert.deepEqual((await admin.explain({ id }))[0]!.idempotencyKeys, keys);
      const lines = (await inbox("explain", id)).text.matchAll(/^idempotency key +(\S+)/gm);
      assert.deepEqual(
        [...lines].map(([, value]) => value),
        keys.map(({ value }) => value),
      );
    }
  });

for (const queue of ["payouts.fifo", "payouts"])
  test(`with the SQS queue ${queue}, explain has the deduplication id that the client got, if any`, async (t) => {
    const got: { Id: string; MessageDeduplicationId?: string }[] = [];
    const client = {
      async send({ input }: { input: { Entries: typeof got } }) {
        got.push(...input.Entries);
        return { Successful: input.Entries.map(({ Id }) => ({ Id, MessageId: Id })) };
      },
    };
    const via = () => sqsDestination({ client, queueUrl: `http://127.0.0.1/1/${queue}` });
    const { request, run, admin } = await payouts(t, { declared: { via } });
    await request("po/1", { tenant: "acme", key: "seller" });
    await run();
    const value = got[0]!.MessageDeduplicationId;
    assert.deepEqual(
      (await admin.explain({ id: "po/1" }))[0]!.idempotencyKeys,
      queue.endsWith(".fifo") ? [{ field: "MessageDeduplicationId", value }] : [],
    );
  });

test("for a deliver function, explain shows the digest that it got, and no other key", async (t) => {
  let got = "";
  const options: Destination = { deliver: async ({ digest }) => ((got = digest), sent()) };
  const { request, run, inbox } = await payouts(t, { options });
  await request("po/1", { tenant: "acme" });
  await run();
  const { text } = await inbox("explain po/1");
  assert.match(text, new RegExp(`^effect\\.digest +${got}$`, "m"));
  assert.doesNotMatch(text, /sha256-/);
});
