// A consumer process that works until it is killed.
import { confluent, kafka, type ConfluentModule } from "../../src/kafka.ts";
import { createInbox, formats, postgres, sql } from "../../src/index.ts";
import { loadConfluent } from "../../test/support/services/confluent.ts";
import { benchPool } from "../setup.ts";

export interface Job {
  readonly databaseUrl: string;
  readonly schema: string;
  readonly topic: string;
  /** The settings of Confluent's client. */
  readonly config: { readonly "bootstrap.servers": string; readonly "group.instance.id"?: string };
}

const { databaseUrl, schema, topic, config } = JSON.parse(process.argv[2] ?? "") as Job;
const store = postgres(benchPool(databaseUrl, schema, 10, true), { schema });
const source = kafka({
  client: confluent(loadConfluent() as ConfluentModule, config),
  topics: [topic],
  groupId: topic,
  identity: formats.header({ idHeader: "id", producer: "payments" }),
});
await createInbox({ store, consumer: "accounting", lanes: 8 }).run(
  source,
  ({ key }) => sql`update account set balance = balance + ${1} where id = ${Number(key)}`,
).finished;
