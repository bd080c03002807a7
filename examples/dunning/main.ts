import pg from "pg";
import dunning, { nightOf } from "./dunning.ts";

// Begins the chain of nightly jobs. If today's job was requested before, its id is known, and this does nothing.
const client = new pg.Client({ connectionString: process.env.DATABASE_URL });
await client.connect();
await client.query("begin");
await dunning.outbox.send(client, nightOf(new Date()));
await client.query("commit");
await client.end();

const service = await dunning.start();
await service.finished;
