import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import fs from "node:fs/promises";
import { createServer } from "node:http";
import { syncBuiltinESMExports } from "node:module";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { httpDestination, type HttpDestinationOptions } from "../../../src/relay.ts";
import { kindOf } from "../../../src/relay/answer.ts";
import { effectOf } from "../../../src/relay/effect.ts";
import { taken, until } from "../../relay/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";

const failure = (code: string): Error => Object.assign(new Error(code), { code });

/**
 * Replaces both resolvers and the hosts file. A lookup of a name that begins with `dead` hangs, and every other name is loopback.
 * `codeOf` gives the error of Node's own DNS client, if any.
 */
async function names(t: TestContext, codeOf: (name: string) => string | undefined) {
  const server = createServer((_request, response) => response.end()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const hanging: (() => void)[] = [];
  const calls: Promise<unknown>[] = [];
  let hangs = true;
  t.mock.method(dns, "lookup", (name: string, _how: unknown, done: (...found: unknown[]) => void) => {
    if (!name.startsWith("dead")) setImmediate(done, null, [{ address: "127.0.0.1", family: 4 }]);
    else if (hangs) hanging.push(() => done(failure("EAI_AGAIN")));
    else setImmediate(done, failure("EAI_AGAIN"));
  });
  const asked = t.mock.method(dns.promises.Resolver.prototype, "resolve4", async (name: string) => {
    const code = codeOf(name);
    if (code !== undefined) throw failure(code);
    // The connection and the guard must both ignore this answer.
    return ["not an address"];
  });
  t.mock.method(fs, "readFile", async () => "127.0.0.1 localhost Listed.test # dead1.test\n");
  syncBuiltinESMExports();
  async function endAll() {
    hangs = false;
    for (const end of hanging.splice(0)) end();
    await Promise.all(calls);
  }
  onTestEnd(t, async () => {
    await endAll();
    server.close().closeAllConnections();
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  const urlOf = (name: string) => `http://${name}:${(server.address() as AddressInfo).port}`;
  function send(name: string, more: Partial<HttpDestinationOptions> = {}) {
    const destination = httpDestination({ url: () => urlOf(name), allowPrivateAddresses: true, ...more });
    const signal = AbortSignal.timeout(20_000);
    const call = destination.deliver!(effectOf("there", taken()), { signal }).then(kindOf);
    calls.push(call);
    return call;
  }
  return { send, urlOf, hanging, asked, endAll };
}

test("silent name servers occupy one of Node's lookups, and other names lead where the system says", async (t) => {
  const codes: Record<string, string | undefined> = {
    "good.test": undefined,
    "in.search-domain": "ENOTFOUND",
    "only-ipv6.test": "ENODATA",
    "no-resolver.test": "ECONNREFUSED",
    "listed.test": "ETIMEOUT",
    short: "ESERVFAIL",
  };
  const silence = (name: string) => (name === "dead2.test" ? "ESERVFAIL" : "ETIMEOUT");
  const { send, hanging, endAll } = await names(t, (name) => (name in codes ? codes[name] : silence(name)));
  const dead = [0, 1, 2, 3].map((n) => send(`dead${n}.test`, { allowPrivateAddresses: n < 3 }));
  await until(() => hanging.length > 0);
  for (const name of Object.keys(codes)) assert.equal(await send(name), "sent", name);
  assert.equal(await send("good.test", { allowPrivateAddresses: false }), "refused");
  assert.equal(hanging.length, 1);
  await endAll();
  assert.deepEqual(await Promise.all(dead), ["again", "again", "again", "again"]);
});

test("where Node's own DNS client gets no answers, every name is still found, and the guard holds", async (t) => {
  const { send } = await names(t, () => "ETIMEOUT");
  const calls = [send("a.test"), send("b.test"), send("a.test", { allowPrivateAddresses: false })];
  assert.deepEqual(await Promise.all(calls), ["sent", "sent", "refused"]);
});

test("retries to a silent name do not pile up lookups, and a fixed URL waits for none", async (t) => {
  const { send, urlOf, hanging, asked } = await names(t, () => "ETIMEOUT");
  const dead = [send("dead.test"), send("dead.test")];
  await until(() => hanging.length > 0);
  assert.equal(await send("", { url: urlOf("fixed.test") }), "sent");
  assert.equal(asked.mock.callCount(), 0);
  hanging.pop()!();
  assert.deepEqual([await Promise.all(dead), hanging], [["again", "again"], []]);
});
