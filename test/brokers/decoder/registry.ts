import { SchemaRegistry } from "@kafkajs/confluent-schema-registry";
import { createServer } from "node:http";
import { decoded } from "../../../src/message/formats/decoded.ts";
import type { Format } from "../../../src/message/formats/format.ts";
import { json } from "../../../src/message/formats/json.ts";
import type { Scope } from "../../support/cleanup.ts";
import { listen } from "../../webhooks/support.ts";

const fields = [
  { name: "id", type: "string" },
  { name: "account", type: "string" },
  { name: "amount", type: "int" },
];
const avro = (order: typeof fields): object => ({
  schema: JSON.stringify({ type: "record", namespace: "shop", name: "Payment", fields: order }),
});
const proto =
  'syntax = "proto3"; package shop; message Payment { string id = 1; string account = 2; int32 amount = 3; }';

export const schemaIds = { avro: 1, newerAvro: 2, protobuf: 3 } as const;
const schemas = [avro(fields), avro(fields.toReversed()), { schemaType: "PROTOBUF", schema: proto }];

export const payments: Format = json({ producer: "shop", idPath: "/id", keyPath: "/account" });

export interface TestRegistry {
  /** `reset`: it ends every connection. A number: it answers with this status. */
  state: "up" | "reset" | number;
  /** Uses a client that has seen no schema yet. */
  decode(body: Buffer): Promise<unknown>;
  readonly identity: Format;
  encode(id: string, schemaId?: number): Promise<Buffer>;
}

/** Serves schemas as the Schema Registry does, to its real client. */
export async function testRegistry(t: Scope): Promise<TestRegistry> {
  const server = createServer((request, response) => {
    const { state } = registry;
    if (state === "reset") return void request.socket.destroy();
    const schema = schemas[Number(/^\/schemas\/ids\/(\d+)/.exec(request.url!)?.[1]) - 1];
    const status = state !== "up" ? state : schema === undefined ? 404 : 200;
    response.writeHead(status, { "content-type": "application/vnd.schemaregistry.v1+json" });
    response.end(JSON.stringify(status === 200 ? schema : { error_code: status, message: "No schema" }));
  });
  const options = { host: `http://127.0.0.1:${await listen(t, server)}`, retry: { retries: 0 } };
  const writer = new SchemaRegistry(options);
  const reader = new SchemaRegistry(options);
  const registry: TestRegistry = {
    state: "up",
    decode: (body) => reader.decode(body),
    identity: decoded((body) => reader.decode(body), payments),
    encode: (id, schemaId = schemaIds.avro) => writer.encode(schemaId, { id, account: "alice", amount: 5 }),
  };
  for (const id of Object.values(schemaIds)) await writer.getSchema(id);
  return registry;
}
