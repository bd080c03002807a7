import type { Scope } from "../../support/cleanup.ts";
import { testDatabase } from "../../support/postgres.ts";
import { importReleased } from "../build-release.ts";
import { payloadKeys } from "../shop.ts";

/** The real code of 1416288. */
export const old = await importReleased("1416288", [
  "src/index.ts",
  "src/relay/relay.ts",
  "src/replay/replay.ts",
  "src/retention/retention.ts",
]);

/** A schema that 1416288 has installed, and its store. It encrypts, so that every body must stay with its owner. */
export async function oldDatabase(t: Scope) {
  const database = await testDatabase(t);
  const { pool, schema } = database;
  await old.migrate(pool, { schema });
  await pool.query("create table booked (n serial, consumer text, id text)");
  const store = old.postgres(pool, { schema, payloadKeys });
  return { ...database, store, inbox: (consumer: string) => old.createInbox({ store, consumer }) };
}
