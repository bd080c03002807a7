// A consumer process that works until it is killed.
import { confluent, kafka, type ConfluentModule } from "../../src/kafka.ts";
import { defineConsumer, formats, sql } from "../../src/index.ts";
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
const client = confluent(loadConfluent() as ConfluentModule, config);
const service = await defineConsumer({
  name: "accounting",
  pool: benchPool(databaseUrl, schema, 10, true),
  schema,
  lanes: 8,
  routes: {
    payments: {
      source: (route) => kafka({ ...route, client, topics: [topic], groupId: topic }),
      format: formats.header({ idHeader: "id", producer: "payments" }),
      transactions: "auto",
      handler: ({ key }) => sql`update account set balance = balance + ${1} where id = ${Number(key)}`,
    },
  },
}).start({ port: false });
await service.finished;
