// A relay process with a rate limit, for rate-limit.ts.
import pg from "pg";
import { postgres } from "../../src/index.ts";
import { createRelay, httpDestination, type RateLimit } from "../../src/relay.ts";
import { destination } from "./job.ts";

export interface LimitedPlan {
  readonly url: string;
  readonly schema: string;
  readonly hook: string;
  readonly rateLimit: RateLimit;
}

const { url, schema, hook, rateLimit } = JSON.parse(process.argv[2]!) as LimitedPlan;
const store = postgres(new pg.Pool({ connectionString: url, max: 4 }), { schema });
process.once("disconnect", () => process.exit());
await createRelay({
  store,
  destinations: { [destination]: httpDestination({ url: hook, rateLimit }) },
}).start();
process.send!("started");
