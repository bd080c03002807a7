import assert from "node:assert/strict";
import { createServer } from "node:http";
import { test } from "node:test";
import { compileErrors } from "../../support/compile-examples.ts";
import { installPackages } from "../../support/install-packages.ts";
import { exampleDatabase, examplesOf, runElsewhere } from "../../support/run-example.ts";
import { listen } from "../../webhooks/support.ts";

/** Encodes a Protobuf field of fewer than 128 bytes. */
function field(number: number, ...parts: readonly (string | Buffer)[]): Buffer {
  const value = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.of(number * 8 + 2, value.length), value]);
}

/** Describes `message NAME { string id = 1; int32 AMOUNT = 2; }`. */
const messageType = (name: string, amount: string): Buffer =>
  field(
    4,
    field(1, name),
    field(2, field(1, "id"), Buffer.of(24, 1, 32, 1, 40, 9)),
    field(2, field(1, amount), Buffer.of(24, 2, 32, 1, 40, 5)),
  );

/** A `FileDescriptorProto`, which is the form that Confluent's client asks the registry for. */
const schema = Buffer.concat([
  field(1, "shop.proto"),
  field(2, "shop"),
  messageType("Paid", "paid"),
  messageType("Refunded", "refunded"),
  field(12, "proto3"),
]).toString("base64");

test("the Protobuf format of docs/sources/decoding.md waits for its registry, and reads each type of a file", async (t) => {
  const directory = await installPackages("schema-registry", { "@confluentinc/schemaregistry": "1.10.1" });
  const example = examplesOf("docs/sources/decoding.md")[1]!;
  assert.deepEqual(compileErrors([example], directory), []);

  let state = "up";
  const registry = createServer((request, response) => {
    if (request.method === "PUT") state = request.url!.slice(1);
    else if (state === "reset") return void request.socket.destroy();
    const status = state === "down" ? 503 : /^\/schemas\/ids\/1\b/.test(request.url!) ? 200 : 404;
    response.writeHead(status, { "content-type": "application/json" });
    response.end(
      JSON.stringify(
        status === 200 ? { schemaType: "PROTOBUF", schema } : { error_code: status, message: "No" },
      ),
    );
  });
  const code = `${example}
    import pg from "pg";
    import { defineConsumer } from "transactional-inbox";
    const handler = (message) => console.log(message.type, message.json().paid, message.json().refunded);
    const pool = (url) => new pg.Pool({ connectionString: url });
    const shop = defineConsumer({ name: "shop", pool, routes: { events: { webhook: { keepFailed: true, verify: false }, format, handler } } });
    // The registry's state, the schema's id, the type's index in its file, and the event's id.
    for (const [state, schemaId, index, id] of [
      ["down", 1, [0], 97], ["reset", 1, [0], 97], ["up", 1, [0], 97], ["up", 1, [2, 2], 98], ["up", 9, [0], 99],
    ]) {
      await fetch(process.env.REGISTRY_URL + "/" + state, { method: "PUT" });
      const body = Buffer.of(0, 0, 0, 0, schemaId, ...index, 10, 1, id, 16, 50);
      console.log((await shop.route("events").fetch(new Request("http://127.0.0.1/", { method: "POST", body }))).status);
    }
    await shop.close();`;
  const env = { REGISTRY_URL: `http://127.0.0.1:${await listen(t, registry)}` };
  const { stdout } = await runElsewhere(t, await exampleDatabase(t), {
    name: "protobuf",
    code,
    env,
    directory,
  });
  assert.equal(stdout, "503\n503\nshop.Paid 50 undefined\n204\nshop.Refunded undefined 50\n204\n202\n");
});
