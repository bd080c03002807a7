import pg from "pg";
import { defineConsumer } from "../../src/index.ts";
import { manySchemas } from "./erase-support.ts";

export default defineConsumer({
  name: "shop",
  pool: (url) => new pg.Pool({ connectionString: url }),
  ...manySchemas,
  routes: { orders: { tenant: "a", handler() {} } },
});
