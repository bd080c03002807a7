// The modules that docs/operations/replay.md describes in words.

/** The original consumer, `accounting.ts`. */
export const accounting: string = `import pg from "pg";
import { defineConsumer, formats, sql } from "transactional-inbox";
import { z } from "zod";

export default defineConsumer({
  name: "accounting",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    payments: {
      format: formats.json({ idPath: "/id", producer: "shop" }),
      validate: z.object({ account: z.string(), amount: z.int() }),
      handlerVersion: "3",
      history: "30d",
      handler: ({ data }) => sql\`update account set balance = balance + \${data.amount} where id = \${data.account}\`.expecting(1),
    },
  },
});`;

/** The correction, `fix.ts`, which adds the missing cent of each odd amount. */
export const fix: string = `import { sql } from "transactional-inbox";

export default (message) => {
  const { account, amount } = message.json();
  if (amount % 2 === 0) return [];
  return sql\`update account set balance = balance + 1 where id = \${account}\`.expecting(1);
};`;
