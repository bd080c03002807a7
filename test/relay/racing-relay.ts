// A relay process of this release or the last, for cancel-races.slow.test.ts. It writes down each effect that arrives before it answers.
import { appendFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import pg from "pg";
import type * as core from "../../src/index.ts";
import type * as relay from "../../src/relay.ts";

const [library = "", url, schema, log = ""] = process.argv.slice(2);
const { again, defineConsumer, sent } = (await import(pathToFileURL(library).href)) as typeof core;
const pool = new pg.Pool({ connectionString: url, max: 3 });
pool.on("error", () => undefined);
process.once("disconnect", () => process.exit());

async function deliver(effect: relay.Effect): Promise<relay.Answer> {
  // By the id, one in ten fails at first, and one in ten loses its first answer.
  const failure = effect.attempt === 1 ? effect.id.at(-1) : undefined;
  if (failure === "0") return again("It was not accepted.");
  appendFileSync(log, `${effect.id} ${effect.text()}\n`);
  return failure === "1" ? again("The answer was lost.", { ambiguous: true }) : sent();
}

const quiet = (): void => undefined;
await defineConsumer({
  name: "orders",
  pool,
  schema,
  workerLeaseMs: 1_000,
  maxCrashes: 1_000,
  logger: { debug: quiet, info: quiet, warn: quiet, error: quiet },
  destinations: { there: { deliver, retry: { delayMs: 20, maxDelayMs: 100 } } },
}).start({ port: false, signals: false });
process.send!("started");
