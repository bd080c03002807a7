// What the benchmark uses of the package. It is bundled, as an earlier release is.
export { createAdmin, defineConsumer, migrate, postgres, sql } from "../../src/index.ts";
export { shopify } from "../../src/senders.ts";
