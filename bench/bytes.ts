import { randomUUID } from "node:crypto";
import { defineConsumer, migrate } from "../src/index.ts";
import { admin, benchPool, benchServer, freshSchema } from "./setup.ts";

interface Bytes {
  /** Heap and index bytes a message in the inbox's ledger. */
  readonly inbox: number;
  /** The same for a table keyed by text. */
  readonly textbook: number;
}

/** `npm run bench -- id-size` */
export async function benchIdSize(messages: number): Promise<void> {
  const server = await benchServer();
  const { inbox, textbook } = await bytesPerMessage(server.url, messages).finally(server.stop);
  process.stdout.write(
    `An id takes ${Math.round(inbox)} bytes in the inbox, and ${Math.round(textbook)} bytes in a table keyed by text.\n`,
  );
}

/** Writes the same UUID ids into the ledger, through the inbox, and into a text-keyed table, and asks for their sizes. */
async function bytesPerMessage(url: string, messages: number): Promise<Bytes> {
  const { schema, drop } = await freshSchema(url, 1);
  await admin(url, [
    `create table ${schema}.text_keyed (consumer text not null, producer text not null, message_id text not null,
       hash text not null, received_at timestamptz not null, processed_at timestamptz not null, version text not null,
       primary key (consumer, producer, message_id))`,
  ]);
  const pool = benchPool(url, schema, 6, true);
  await migrate(pool, { schema });
  const routes = { payments: { handler: () => [], transactions: "auto" } } as const;
  const route = defineConsumer({ name: "accounting", pool, schema, routes }).route("payments");
  for (let done = 0; done < messages;) {
    const ids = Array.from({ length: Math.min(5_000, messages - done) }, () => randomUUID());
    done += ids.length;
    const outcomes = await route.processBatch(
      ids.map((id) => ({ producer: "payments", id, payload: id, key: id })),
    );
    if (outcomes.some(({ outcome }) => outcome !== "applied")) throw new Error("a message was not applied");
    await pool.query(
      `insert into text_keyed
         select 'accounting', 'payments', id, encode(sha256(id::bytea), 'hex'), now(), now(), '1' from unnest($1::text[]) as id`,
      [ids],
    );
  }
  const size = async (table: string): Promise<number> => {
    const { rows } = await pool.query<{ bytes: string }>(
      "select pg_relation_size($1::regclass) + pg_indexes_size($1::regclass) as bytes",
      [`${schema}.${table}`],
    );
    return Number(rows[0]?.bytes) / messages;
  };
  const result = { inbox: await size("message"), textbook: await size("text_keyed") };
  await pool.end();
  await drop();
  return result;
}
